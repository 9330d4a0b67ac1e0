// The stack detail page: services, logs, metrics, history and actions.
import { Button } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useCallback, useMemo } from 'react'
import { Link, useParams } from 'react-router'
import { readProjectRecord } from '#shared/compose/projectRecord.ts'
import { isRollout } from '#shared/actions/index.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { shellLine } from '#shared/text/shellQuote.ts'
import { isBeforeTurn } from '#shared/state/deployTurn.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { address } from '#api/pageUrls.ts'
import { useCluster, useOperations } from '#api/clusterHooks.ts'
import { useThrottledMetrics } from '#api/useMetrics.ts'
import { DetailHeader } from '#ui/page/DetailHeader.tsx'
import { DetailPage, DetailTabs } from '#ui/page/DetailPage.tsx'
import { EmptyState } from '#ui/page/EmptyState.tsx'
import { SummaryBar } from '#ui/page/SummaryBar.tsx'
import { RevisionsContext } from '#ui/ImageName.tsx'
import { Pill } from '#ui/status/Pill.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { ReplicaBar } from '#ui/status/ReplicaBar.tsx'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import { DataTable } from '#ui/table/DataTable.tsx'
import { RebuildButton } from '../backups/clusterRebuild/RebuildButton.tsx'
import { LogsPane } from '../logs/LogsPane.tsx'
import { MetricsPane } from '../metrics/MetricsPane.tsx'
import { MetricsControls } from '../metrics/MetricsControls.tsx'
import { NotFound } from '#ui/page/NotFound.tsx'
import { PortLinks } from '../services/PortLinks.tsx'
import { ServiceBulkActions } from '../services/ServiceBulkActions.tsx'
import { serviceColumns, serviceReason } from '../services/serviceColumns.tsx'
import { DriftNotice } from './DriftNotice.tsx'
import { GitAutoDeployControls, useGitOrigin } from './GitAutoDeployControls.tsx'
import { NewCommitsNotice } from './NewCommitsNotice.tsx'
import { ProjectCards } from './ProjectCards.tsx'
import { SampleProjectNotice } from './SampleProjectNotice.tsx'
import { TemplateUpdateNotice } from './TemplateUpdateNotice.tsx'
import { FirstVisitNotice } from './templates/FirstVisitNotice.tsx'
import { StackHistory } from './history/StackHistory.tsx'
import { StackMountFailures } from './StackMountFailures.tsx'
import { stackRows, type StackRow } from './stackRows.ts'
import { stackStatus } from './stackStatus.ts'
import classes from './StackPage.module.css'
import { siteFacts } from '../siteChecks/SiteList.tsx'
import { useSites } from '../siteChecks/useSites.ts'
import { HeaderActions } from '#ui/page/ObjectActions.tsx'
import { serviceMenu } from '../services/serviceMenu.tsx'
import { revisionsQuery } from '../stackDrafts/initialStackSource.ts'
import { useDeployedSource } from './useDeployedSource.ts'
import { useFollowRevisions } from './useFollowRevisions.ts'
import { useStackActions } from './useStackActions.ts'

const idOf = (service: Service): string => service.id
const nameOf = (service: Service): string => service.name
const tabs = ['services', 'logs', 'metrics', 'history'] as const
const bulkActions = (services: readonly Service[]) => <ServiceBulkActions services={services} />

export function StackPage() {
  const { stack: name = '', tab } = useParams()
  const { connection, services, networks, health } = useCluster()
  useFollowRevisions(connection.id, name)
  const stack = useMemo(
    () => stackRows(services, networks, health?.reasons).find((each) => each.name === name),
    [services, networks, health, name],
  )
  const currentTab = tabs.find((each) => each === tab) ?? 'services'
  const source = useDeployedSource(connection.id, name)
  const hasCards = currentTab === 'services' && source !== undefined && readProjectRecord(source) !== null
  const logs = useMemo(() => ({ kind: 'stack', id: name }) as const, [name])
  if (stack === undefined && currentTab !== 'history') {
    return (
      <NotFound
        kind="stack"
        reference={name}
        list={{ to: address.stacks(connection.id), name: 'stacks' }}
        action={
          <>
            <Button component={Link} variant="default" to={address.stackHistory(connection.id, name)}>
              View history
            </Button>
            <RebuildButton preset={{ stack: name }}>Restore from a backup…</RebuildButton>
          </>
        }
      />
    )
  }
  const tabHref = (next: string): string => {
    if (next === 'logs') return address.stackLogs(connection.id, name)
    if (next === 'metrics') return address.stackMetrics(connection.id, name)
    return next === 'history' ? address.stackHistory(connection.id, name) : address.stack(connection.id, name)
  }
  return (
    <DetailPage head={<StackHeader name={name} stack={stack ?? null} connectionId={connection.id} />}>
      <DetailTabs
        current={currentTab}
        href={tabHref}
        summary={
          <>
            <DeployInProgressNotice connectionId={connection.id} stack={name} />
            {stack !== undefined && <DriftNotice connectionId={connection.id} stack={name} />}
            {stack !== undefined && <NewCommitsNotice connectionId={connection.id} stack={name} />}
            <SampleProjectNotice page={name} />
            {stack !== undefined && <TemplateUpdateNotice connectionId={connection.id} stack={name} />}
            {stack !== undefined && (
              <FirstVisitNotice connectionId={connection.id} stack={name} collapsible />
            )}
            {stack !== undefined && hasCards && <ProjectCards stack={stack} connectionId={connection.id} />}
            {stack !== undefined && (
              <StackFacts stack={stack} connectionId={connection.id} hidesAddresses={hasCards} />
            )}
            {stack !== undefined && (
              <StackMountFailures connectionId={connection.id} stack={name} services={stack.services} />
            )}
          </>
        }
        tabs={[
          {
            id: 'services',
            label: 'Services',
            count: stack?.services.length ?? 0,
            command: shellLine(['docker', 'stack', 'services', name]),
            content: stack !== undefined && <StackServices stack={stack} connectionId={connection.id} />,
          },
          { id: 'logs', label: 'Logs', needsHeight: true, content: <LogsPane key={name} target={logs} /> },
          {
            id: 'metrics',
            label: 'Metrics',
            tools: <MetricsControls kind="stack" />,
            content: <MetricsPane subject={{ kind: 'stack', id: name }} name={name} />,
          },
          {
            id: 'history',
            label: 'History',
            content: <StackHistory connectionId={connection.id} stack={name} />,
          },
        ]}
      />
    </DetailPage>
  )
}

interface StackSectionProps {
  readonly stack: StackRow
  readonly connectionId: string
}

interface StackHeaderProps {
  readonly name: string
  /** Null if the stack no longer exists. */
  readonly stack: StackRow | null
  readonly connectionId: string
}

function StackHeader({ name, stack, connectionId }: StackHeaderProps) {
  const actions = useStackActions(name, stack)
  const status = stack === null ? null : stackStatus(stack)
  return (
    <DetailHeader
      crumb={{ label: 'Stacks', to: address.stacks(connectionId) }}
      title={name}
      pill={<Pill status={status?.status ?? 'idle'}>{status?.word ?? 'Not running'}</Pill>}
      actions={<HeaderActions name={name} actions={actions} />}
    />
  )
}

function DeployInProgressNotice({
  connectionId,
  stack,
}: {
  readonly connectionId: string
  readonly stack: string
}) {
  const deploy = useOperations().find(
    (each) =>
      each.connectionId === connectionId &&
      each.state === 'running' &&
      isRollout(each.action) &&
      each.target.kind === 'stack' &&
      each.target.name === stack,
  )
  const newest = useQuery(revisionsQuery(useClient(), connectionId, stack)).data?.[0]
  if (deploy === undefined)
    return (
      newest?.outcome === 'running' && (
        <div className={classes.underWay} role="status">
          <StatusGlyph status="busy" size={14} />
          <span>
            {newest.author ?? newest.who} is deploying revision {newest.number}.
          </span>
        </div>
      )
    )
  const query = new URLSearchParams({ step: 'deploy', operation: deploy.id })
  return (
    <div className={classes.underWay} role="status">
      <StatusGlyph status="busy" size={14} />
      <span>{(isBeforeTurn(deploy) && deploy.detail) || deploy.title}.</span>
      <Link to={`${address.editStack(connectionId, stack)}?${query.toString()}`}>View progress</Link>
    </div>
  )
}

export function StackFacts({
  stack,
  connectionId,
  hidesAddresses,
}: StackSectionProps & { hidesAddresses?: boolean }) {
  const gitOrigin = useGitOrigin(connectionId, stack.name)
  const sites = useSites(stack.services)
  return (
    <SummaryBar
      facts={[
        {
          label: 'Tasks',
          value: <ReplicaBar running={stack.running} desired={stack.desired} noun="tasks" />,
        },
        { label: 'Services', value: stack.services.length },
        {
          label: 'Networks',
          value:
            stack.networks.length === 0 ? (
              'none'
            ) : (
              <Link to={`${address.networks(connectionId)}?stack=${encodeURIComponent(stack.name)}`}>
                {stack.networks.map((network) => network.name).join(', ')}
              </Link>
            ),
        },
        ...siteFacts(hidesAddresses ? [] : sites),
        ...(hidesAddresses || stack.services.every(({ ports }) => ports.length === 0)
          ? []
          : [
              {
                label: 'Ports',
                value: (
                  <PortLinks
                    services={stack.services}
                    nameOf={({ name }) => name.replace(`${stack.name}_`, '')}
                  />
                ),
              },
            ]),
        { label: 'Updated', value: <RelativeTime at={stack.updatedAt} suffix="ago" /> },
        ...(gitOrigin === null
          ? []
          : [
              {
                label: 'From Git',
                value: (
                  <GitAutoDeployControls connectionId={connectionId} stack={stack.name} origin={gitOrigin} />
                ),
              },
            ]),
      ]}
    />
  )
}

export function StackServices({ stack, connectionId }: StackSectionProps) {
  const sortMetrics = useThrottledMetrics()
  const columns = useMemo(() => serviceColumns(connectionId, false, sortMetrics), [connectionId, sortMetrics])
  const reason = useCallback((service: Service) => serviceReason(connectionId, service), [connectionId])
  const revisions = useQuery(revisionsQuery(useClient(), connectionId, stack.name)).data
  return (
    <RevisionsContext value={revisions}>
      <DataTable
        label={`Services of ${stack.name}`}
        rows={stack.services}
        columns={columns}
        rowId={idOf}
        rowName={nameOf}

        reason={reason}

        href={(service) => address.service(connectionId, service.name)}
        menu={serviceMenu}
        bulk={bulkActions}
        empty={<EmptyState title="No services">Only the stack’s networks remain.</EmptyState>}
      />
    </RevisionsContext>
  )
}
