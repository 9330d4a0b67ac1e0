// A card with a saved cluster's status and totals, or its connection error.
import { useMemo } from 'react'
import { Link } from 'react-router'
import type { AppErrorData } from '#shared/errors.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { address } from '#api/pageUrls.ts'
import { type SavedConnection, useConnections, useTransportStatus } from '#api/clusterHooks.ts'
import { Honeycomb, type HoneycombTask } from '#ui/chart/Honeycomb.tsx'
import { CopyButton } from '#ui/CopyButton.tsx'
import { errorReport } from '#ui/notice/ErrorNotice.tsx'
import { HexBadge } from '#ui/chart/HexBadge.tsx'
import { PhaseBar } from '#ui/status/PhaseBar.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { formatClock, formatCount } from '#ui/format.ts'
import type { PhaseCounts } from '#ui/status/taskPhases.ts'
import { phaseLabels } from '#ui/status/status.ts'
import { ConnectButton } from '../connections/ConnectButton.tsx'
import { Countdown } from '../connections/Countdown.tsx'
import { ConnectionFixButtons } from '../connections/ConnectionFixButtons.tsx'
import { describeCluster, linkStatus, getClusterStatus } from '#shared/state/connectionStatus.ts'
import { formatLatency } from '../connections/latency.ts'
import { notifyError } from '#ui/notice/notifyError.ts'
import { DemoBadge, ReadOnlyBadge, StackScopeBadge } from '../appShell/ClusterBadges.tsx'
import { distinctInitials } from '../appShell/distinctInitials.ts'
import { ClusterMenu } from './ClusterMenu.tsx'
import classes from './ClusterCard.module.css'

export function ClusterCard({ saved }: { readonly saved: SavedConnection }) {
  const { connection, glance } = saved
  const { link, figures: totals, problem } = glance
  const { list } = useConnections()
  const duplicate = (list ?? []).find(
    (each) =>
      each.connection.id !== connection.id &&
      !connection.demo &&
      connection.swarmId !== undefined &&
      each.connection.swarmId === connection.swarmId,
  )
  const { status } = getClusterStatus(glance)
  const isConnected = useTransportStatus().state === 'open' && link.state === 'connected'
  const hasConnectionError = link.state === 'failed' || link.state === 'reconnecting'
  return (
    <li className={classes.card}>
      <div className={classes.head}>
        <HexBadge
          name={connection.name}
          initials={distinctInitials((list ?? []).map((each) => each.connection.name)).get(connection.name)}
          status={null}
          size={40}
          background="surface"
        />
        <div className={classes.names}>
          <div className={classes.title}>
            <Link to={address.overview(connection.id)}>{connection.name}</Link>
            {connection.demo && <DemoBadge />}
            {connection.readOnly && <ReadOnlyBadge role={connection.role} />}
            <StackScopeBadge stacks={connection.stacks} />
          </div>
          <div className={classes.address} title={connection.address}>
            {connection.address}
          </div>
          {duplicate !== undefined && <div>Same swarm as {duplicate.connection.name}</div>}
        </div>
        {link.state === 'connected' && link.latencyMs !== null && (
          <span className={classes.latency}>{formatLatency(link.latencyMs)}</span>
        )}
        <span className={classes.above}>
          <ClusterMenu connection={connection} link={link} />
        </span>
      </div>
      {hasConnectionError ? (
        <CardError saved={saved} error={link.error} />
      ) : (
        <>
          <div className={classes.summary}>
            <StatusLabel status={status}>
              {link.state === 'connecting'
                ? link.step
                : problem === null
                  ? describeCluster(glance)
                  : problem.message}
            </StatusLabel>
          </div>
          {problem !== null && link.state === 'connected' && (
            <p className={classes.problem}>{problem.hint}</p>
          )}
          {link.state === 'idle' && (
            <div className={`${classes.actions} ${classes.above}`}>
              <ConnectButton connectionId={connection.id} />
            </div>
          )}
        </>
      )}
      {totals !== null && problem === null && link.state !== 'idle' && !hasConnectionError && (
        <div className={isConnected ? undefined : classes.stale}>
          <dl className={classes.stats}>
            <Stat label="Nodes" value={formatCount(totals.nodes)} />
            <Stat label="Services" value={formatCount(totals.services)} />
            <Stat label="Tasks" value={`${formatCount(totals.running)} of ${formatCount(totals.desired)}`} />
            <Stat label="Engine" value={link.state === 'connected' ? link.engineVersion : '–'} />
          </dl>
        </div>
      )}
      {totals !== null && problem === null && link.state !== 'idle' && !hasConnectionError && (
        <div className={classes.comb}>
          <TaskPhaseChart phases={totals.phases} label={`Tasks of ${connection.name}`} />
        </div>
      )}
    </li>
  )
}

function Stat({ label, value }: { readonly label: string; readonly value: string }) {
  return (
    <div>
      <dt>{label}</dt>
      <dd>{value}</dd>
    </div>
  )
}

// Draws one hexagon per task. The start page does not load individual tasks, so the hexagons are generated
// from the number of tasks in each phase.

/** Finished tasks are not shown. */
const currentPhases = ['running', 'starting', 'stopping', 'pending', 'failed'] as const
/** With more tasks than this, the hexagons would not fit on the card, so a bar is shown instead. */
const MAX_CELLS = 200

function TaskPhaseChart({ phases, label }: { readonly phases: PhaseCounts; readonly label: string }) {
  const total = currentPhases.reduce((sum, phase) => sum + (phases[phase] ?? 0), 0)
  const tasks = useMemo(
    () =>
      total > MAX_CELLS
        ? []
        : currentPhases.flatMap((phase) =>
            Array.from({ length: phases[phase] ?? 0 }, (_, index): HoneycombTask => ({
              id: `${phase}${index}`,
              name: phaseLabels[phase].word,
              phase,
            })),
          ),
    [phases, total],
  )
  if (total > MAX_CELLS) {
    const counts = Object.fromEntries(currentPhases.map((phase) => [phase, phases[phase] ?? 0]))
    return <PhaseBar counts={counts} label={label} />
  }
  return <Honeycomb tasks={tasks} radius={7.1} label={label} />
}

// Shows when and why a cluster became unreachable. Also shows its last known health and the time of the next retry.

interface CardErrorProps {
  readonly saved: SavedConnection
  readonly error: AppErrorData
}

function CardError({ saved, error }: CardErrorProps) {
  const client = useClient()
  const { connection, glance } = saved
  const { link, overall } = glance
  if (link.state !== 'failed' && link.state !== 'reconnecting') return null
  // The error is from the previous attempt.
  if (link.waiting !== undefined)
    return (
      <div className={classes.summary}>
        <StatusLabel status="busy">{link.waiting}</StatusLabel>
      </div>
    )
  const { status, word } = linkStatus(link)
  const lastSeen = link.lastLiveAt === null || overall === null ? '' : `, last seen ${overall}`
  return (
    <>
      <div className={classes.summary}>
        <StatusLabel status={status}>
          {word} since {formatClock(link.since)}
          {lastSeen}
        </StatusLabel>
      </div>
      <p className={classes.problem}>
        <b>{error.message}</b> {error.hint}
        {link.nextTryAt !== null && (
          <>
            {' '}
            Retrying <Countdown until={link.nextTryAt} />.
          </>
        )}
      </p>
      <div className={`${classes.actions} ${classes.above}`}>
        <ConnectionFixButtons
          connection={connection}
          error={error}
          onRetry={() => void client.connections.connect({ id: connection.id }).catch(notifyError)}
        />
        <CopyButton text={errorReport(error)} label="Copy details" variant="text" size="xs" />
      </div>
    </>
  )
}
