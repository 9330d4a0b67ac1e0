// Lists apps, which are services built from a Git repository.
import { Button } from '@mantine/core'
import { IconPlus } from '@tabler/icons-react'
import { useMemo } from 'react'
import { Link } from 'react-router'
import { appsOf } from '#shared/apps/appStateLabels.ts'
import { address } from '#api/pageUrls.ts'
import { useCluster, useOperations } from '#api/clusterHooks.ts'
import { useThrottledMetrics } from '#api/useMetrics.ts'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { EmptyState } from '#ui/page/EmptyState.tsx'
import { ListPage } from '#ui/page/ListPage.tsx'
import type { Facet } from '#ui/table/column.ts'
import type { RowMenu } from '#ui/table/RowMenu.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { AppMenuItems } from './AppMenu.tsx'
import { appColumns, appStatus, type AppRow } from './appColumns.tsx'
import classes from './AppsPage.module.css'
import { InfrastructurePanel } from './InfrastructurePanel.tsx'
import { typeNames } from './appDisplay.ts'
import { RecentBuildsPanel } from './RecentBuildsPanel.tsx'
import { useAppBuilds, useAppCommits } from './useApps.ts'

const idOf = ({ app }: AppRow): string => app.serviceId
const nameOf = ({ app }: AppRow): string => app.name
const parentAppOf = ({ app }: AppRow): string | undefined => app.preview?.of
const menu: RowMenu<AppRow> = ({ app, service }) => <AppMenuItems app={app} service={service} />
const facets: readonly Facet<AppRow>[] = [
  { id: 'status', label: 'Status', kind: 'joined', of: (row) => appStatus(row).word },
  {
    id: 'commits',
    label: 'Commits',
    kind: 'menu',
    of: ({ commitStatus: { commit, status } }) =>
      commit !== null ? 'Pending commits' : status === 'ok' ? 'Up to date' : 'Not checked or skipped',
  },
  { id: 'stack', label: 'Stack', kind: 'menu', of: ({ service }) => service.stack ?? 'No stack' },
  { id: 'type', label: 'Type', kind: 'menu', of: ({ app }) => typeNames[app.type] },
]

export function AppsPage() {
  const { connection, services, nodes, tasksByService } = useCluster()
  const { commits, statusOf } = useAppCommits()
  const builds = useAppBuilds()
  const operations = useOperations()
  const runningDeploys = useMemo(
    () =>
      operations.filter(
        ({ state, connectionId, action }) =>
          state === 'running' && connectionId === connection.id && action.kind === 'app.deploy',
      ),
    [operations, connection.id],
  )
  const apps = useMemo(
    () => appsOf(services, nodes, (id) => tasksByService.get(id)),
    [services, nodes, tasksByService],
  )
  const rows = useMemo(() => {
    const byId = new Map(services.map((service) => [service.id, service]))
    const deploying = new Set(runningDeploys.map(({ target }) => target.name))
    return apps.flatMap((app): AppRow[] => {
      const service = byId.get(app.serviceId)
      if (service === undefined) return []
      return [{ app, service, commitStatus: statusOf(app), isDeploying: deploying.has(app.name) }]
    })
  }, [apps, services, statusOf, runningDeploys])
  const metrics = useThrottledMetrics()
  const columns = useMemo(() => appColumns(connection.id, metrics), [connection.id, metrics])
  const blocked = useDisabledReason()
  const createButton = (
    <DisabledReason reason={blocked}>
      <Button
        variant="default"
        component={Link}
        to={address.newApp(connection.id)}
        leftSection={<IconPlus size={14} stroke={1.8} aria-hidden />}
      >
        New app
      </Button>
    </DisabledReason>
  )
  const isEmpty = rows.length === 0 && runningDeploys.length === 0 && builds.length === 0
  return (
    <ListPage
      className={classes.page}
      title="Apps"
      rows={rows}
      columns={columns}
      facets={facets}
      rowId={idOf}
      rowName={nameOf}
      parentName={parentAppOf}

      isTall
      menu={menu}
      href={({ app }) => address.app(connection.id, app.name)}
      create={createButton}
      empty={
        <EmptyState title="No apps yet" action={createButton}>
          Apps are built from Git repositories and can run on any node. You do not need a registry.
        </EmptyState>
      }
    >
      {!isEmpty && (
        <div className={classes.below}>
          <RecentBuildsPanel apps={apps} builds={builds} running={runningDeploys} />
          <InfrastructurePanel apps={apps} commits={commits} />
        </div>
      )}
    </ListPage>
  )
}
