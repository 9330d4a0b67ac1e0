// Shows which commit of a project is live, where it can be reached, and how its last deploy went.
import { Button } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { Link } from 'react-router'
import { formatCode } from '#shared/compose/builtImages.ts'
import { useDeployedSource } from './useDeployedSource.ts'
import { getProjectFolder, keepsEnv, readProjectRecord } from '#shared/compose/projectRecord.ts'
import { readBeforeCommands } from '#shared/compose/beforeCommands.ts'
import { DOMAINS_LABEL } from '#shared/compose/projectDomains.ts'
import type { StackRevision } from '#shared/model/swarm/stack.ts'
import { isBeforeTurn } from '#shared/state/deployTurn.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useOperations } from '#api/clusterHooks.ts'
import { address } from '#api/pageUrls.ts'
import { openDialog } from '#ui/dialog/openDialog.tsx'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { PortLinks } from '../services/PortLinks.tsx'
import { SiteList } from '../siteChecks/SiteList.tsx'
import { useSites } from '../siteChecks/useSites.ts'
import { revisionsQuery } from '../stackDrafts/initialStackSource.ts'
import { AddressDialog } from './domains/AddressDialog.tsx'
import { describeRollback, liveStatus, revisionStatus } from './history/revisionLabels.ts'
import { nameInFile } from './plan/planLabels.ts'
import classes from './StackPage.module.css'
import type { StackRow } from './stackRows.ts'

interface CardProps {
  readonly connectionId: string
  readonly stack: StackRow
}

export function ProjectCards({ connectionId, stack }: CardProps) {
  const revisions = useQuery(revisionsQuery(useClient(), connectionId, stack.name)).data ?? []
  const live = revisions.filter((each) => each.live)
  return (
    <div className={classes.cards}>
      <Panel
        title="Version"
        action={<Link to={address.stackHistory(connectionId, stack.name)}>History</Link>}
      >
        {live.length === 0 && <StatusLabel status="idle">No revision is live</StatusLabel>}
        {live.map((each) => (
          <div key={each.id}>
            <StatusLabel status={liveStatus(each).status} strong wrap>
              {liveStatus(each).word} · {formatCode(each) || `revision ${each.number}`}
            </StatusLabel>
            <p className={classes.second}>
              {each.commit === undefined ? 'Deployed' : `Revision ${each.number}, deployed`}{' '}
              <RelativeTime at={each.at} suffix="ago" /> by {each.author ?? each.who}
            </p>
          </div>
        ))}
        <ReleaseSettings connectionId={connectionId} stack={stack} />
      </Panel>
      <AddressCard connectionId={connectionId} stack={stack} revision={live[0] ?? revisions[0]} />
      {revisions[0] && <LastDeployCard connectionId={connectionId} stack={stack} newest={revisions[0]} />}
    </div>
  )
}

/** A rollback does not change these settings. */
function ReleaseSettings({ connectionId, stack: { name } }: CardProps) {
  const source = useDeployedSource(connectionId, name, { skipsRollbacks: true })
  const isBlocked = useDisabledReason() !== null
  const record = source && readProjectRecord(source)
  const commands = [...readBeforeCommands(record?.choices)]
  const choicesUrl = `${address.editStack(connectionId, name)}?files=project`
  return (
    <>
      {source && keepsEnv(source) && (
        <p className={classes.second}>
          Deploys keep the live variables.{' '}
          {!isBlocked && getProjectFolder(source) !== undefined && (
            <Link to={choicesUrl}>Edit variables</Link>
          )}
        </p>
      )}
      {commands.map(([service, command]) => (
        <p key={service} className={classes.second}>
          Before each release of {service}: <code>{command}</code>
        </p>
      ))}
      {!isBlocked && (record?.origin === 'folder' || record?.origin === 'git') && (
        <p className={classes.second}>
          <Link to={choicesUrl}>
            {commands.length > 0 ? 'Edit command' : 'Run a command before each release'}
          </Link>
        </p>
      )}
    </>
  )
}

function AddressCard({
  connectionId,
  stack: { name, services },
  revision,
}: CardProps & { revision?: StackRevision }) {
  const sites = useSites(services)
  const hasPorts = services.some(({ ports }) => ports.length > 0)
  const blocked = useDisabledReason()
  const edit = ({ id }: StackRevision) =>
    openDialog(`Address of ${name}`, ({ close }) => (
      <AddressDialog
        connectionId={connectionId}
        stack={name}
        services={services}
        revision={id}
        onClose={close}
      />
    ))
  const action = revision && (
    <DisabledReason reason={blocked}>
      <Button size="xs" variant="default" onClick={() => edit(revision)}>
        {services.some(({ labels }) => DOMAINS_LABEL in labels) ? 'Edit address…' : 'Add domain…'}
      </Button>
    </DisabledReason>
  )
  return (
    <Panel title="Address" action={action}>
      {sites.length > 0 && <SiteList sites={sites} />}
      {hasPorts && <PortLinks services={services} nameOf={(service) => nameInFile(name, service.name)} />}
      {sites.length === 0 && !hasPorts && <p className={classes.second}>No domain or published port.</p>}
    </Panel>
  )
}

function LastDeployCard({ connectionId, stack: { name }, newest }: CardProps & { newest: StackRevision }) {
  const [last] = useOperations()
    .filter(
      (each) =>
        each.connectionId === connectionId &&
        each.action.kind === 'stack.deploy' &&
        each.target.name === name,
    )
    .toSorted((a, b) => b.startedAt.localeCompare(a.startedAt))
  // A deploy that fails before it changes anything, as in a build, adds no revision.
  if (last?.state === 'failed' && isBeforeTurn(last) && last.startedAt > newest.at) {
    const progress = `${address.editStack(connectionId, name)}?step=deploy&operation=${last.id}`
    return (
      <Panel title="Last deploy" action={<Link to={progress}>Log</Link>}>
        <StatusLabel status="bad">Failed; nothing was changed</StatusLabel>
        <p className={classes.outcome}>
          <RelativeTime at={last.startedAt} suffix="ago" /> · {last.detail}
        </p>
      </Panel>
    )
  }
  const { status, word } = revisionStatus(newest)
  const log = `${address.stackHistory(connectionId, name)}?log=${newest.id}`
  return (
    <Panel title="Last deploy" action={newest.hasLog ? <Link to={log}>Log</Link> : undefined}>
      <StatusLabel status={status} wrap>
        {word} · {describeRollback(newest) || formatCode(newest) || `revision ${newest.number}`}
      </StatusLabel>
      <p className={classes.outcome}>
        <RelativeTime at={newest.at} suffix="ago" />
        {newest.detail !== '' && ` · ${newest.detail}`}
      </p>
    </Panel>
  )
}
