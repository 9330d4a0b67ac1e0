// A card with a saved cluster's status and totals, or its connection error.
import { useMemo } from 'react'
import { Link } from 'react-router'
import type { AppErrorData } from '../../../shared/errors.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import { address } from '../../api/addresses.ts'
import { type SavedConnection, useConnections, useWireState } from '../../api/cluster.ts'
import { Comb, type CombTask } from '../../ui/Comb.tsx'
import { CopyButton } from '../../ui/CopyButton.tsx'
import { errorReport } from '../../ui/ErrorNotice.tsx'
import { HexBadge } from '../../ui/HexBadge.tsx'
import { PhaseBar } from '../../ui/PhaseBar.tsx'
import { StatusWord } from '../../ui/StatusWord.tsx'
import { formatClock, formatCount } from '../../ui/format.ts'
import type { PhaseCounts } from '../../ui/phases.ts'
import { phaseWords } from '../../ui/status.ts'
import { ConnectButton } from '../connections/ConnectButton.tsx'
import { Countdown } from '../connections/Countdown.tsx'
import { LinkRemedy } from '../connections/LinkRemedy.tsx'
import { linkStatus, glanceStatus } from '../../../shared/model/connectionStatus.ts'
import { formatLatency } from '../connections/latency.ts'
import { tellFailure } from '../connections/tellFailure.ts'
import { DemoMark, ReadOnlyMark, StacksMark } from '../frame/ClusterMarks.tsx'
import { distinctInitials } from '../frame/distinctInitials.ts'
import { ClusterMenu } from './ClusterMenu.tsx'
import classes from './ClusterCard.module.css'

export function ClusterCard({ saved }: { readonly saved: SavedConnection }) {
  const { connection, glance } = saved
  const { link, figures, problem } = glance
  const { list } = useConnections()
  const twin = (list ?? []).find(
    (each) =>
      each.connection.id !== connection.id &&
      !connection.demo &&
      connection.swarmId !== undefined &&
      each.connection.swarmId === connection.swarmId,
  )
  const { status, word } = glanceStatus(glance)
  const isLive = useWireState().state === 'open' && link.state === 'connected'
  const trouble = link.state === 'failed' || link.state === 'reconnecting'
  return (
    <li className={classes.card}>
      <div className={classes.head}>
        <HexBadge
          name={connection.name}
          initials={distinctInitials((list ?? []).map((each) => each.connection.name)).get(connection.name)}
          status={null}
          size={40}
          ground="surface"
        />
        <div className={classes.names}>
          <div className={classes.title}>
            <Link to={address.overview(connection.id)}>{connection.name}</Link>
            {connection.demo && <DemoMark />}
            {connection.readOnly && <ReadOnlyMark role={connection.role} />}
            <StacksMark stacks={connection.stacks} />
          </div>
          <div className={classes.address} title={connection.address}>
            {connection.address}
          </div>
          {twin !== undefined && <div>Same swarm as {twin.connection.name}</div>}
        </div>
        {link.state === 'connected' && link.latencyMs !== null && (
          <span className={classes.latency}>{formatLatency(link.latencyMs)}</span>
        )}
        <span className={classes.above}>
          <ClusterMenu connection={connection} link={link} />
        </span>
      </div>
      {trouble ? (
        <CardTrouble saved={saved} error={link.error} />
      ) : (
        <>
          <div className={classes.summary}>
            <StatusWord status={status}>
              {link.state === 'connecting'
                ? link.step
                : problem === null
                  ? (glanceWords(saved) ?? word)
                  : problem.message}
            </StatusWord>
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
      {figures !== null && problem === null && link.state !== 'idle' && !trouble && (
        <div className={isLive ? undefined : classes.stale}>
          <dl className={classes.stats}>
            <Figure label="Nodes" value={formatCount(figures.nodes)} />
            <Figure label="Services" value={formatCount(figures.services)} />
            <Figure
              label="Tasks"
              value={`${formatCount(figures.running)} of ${formatCount(figures.desired)}`}
            />
            <Figure label="Engine" value={link.state === 'connected' ? link.engineVersion : '–'} />
          </dl>
        </div>
      )}
      {figures !== null && problem === null && link.state !== 'idle' && !trouble && (
        <div className={classes.comb}>
          <PhaseComb phases={figures.phases} label={`Tasks of ${connection.name}`} />
        </div>
      )}
    </li>
  )
}

/** Shows the health summary while connected, and the connection status otherwise. */
function glanceWords({ glance }: SavedConnection): string | null {
  if (glance.link.state !== 'connected') return linkStatus(glance.link).word
  return glance.summary
}

function Figure({ label, value }: { readonly label: string; readonly value: string }) {
  return (
    <div>
      <dt>{label}</dt>
      <dd>{value}</dd>
    </div>
  )
}

// Draws task cells from phase counts, because individual tasks are not loaded here.

/** Finished tasks are not shown. */
const present = ['running', 'starting', 'stopping', 'pending', 'failed'] as const
/** More cells than this would be too small on a card. */
const mostCells = 200

function PhaseComb({ phases, label }: { readonly phases: PhaseCounts; readonly label: string }) {
  const total = present.reduce((sum, phase) => sum + (phases[phase] ?? 0), 0)
  const tasks = useMemo(
    () =>
      total > mostCells
        ? []
        : present.flatMap((phase) =>
            Array.from({ length: phases[phase] ?? 0 }, (_, index): CombTask => ({
              id: `${phase}${index}`,
              name: phaseWords[phase].word,
              phase,
            })),
          ),
    [phases, total],
  )
  if (total > mostCells) {
    const counts = Object.fromEntries(present.map((phase) => [phase, phases[phase] ?? 0]))
    return <PhaseBar counts={counts} label={label} />
  }
  return <Comb tasks={tasks} radius={7.1} label={label} />
}

// Shows when and why a cluster became unreachable, its last known health and the next retry.

interface CardTroubleProps {
  readonly saved: SavedConnection
  readonly error: AppErrorData
}

function CardTrouble({ saved, error }: CardTroubleProps) {
  const client = useClient()
  const { connection, glance } = saved
  const { link, overall } = glance
  if (link.state !== 'failed' && link.state !== 'reconnecting') return null
  const { status, word } = linkStatus(link)
  const lastSeen = link.lastLiveAt === null || overall === null ? '' : `, last seen ${overall}`
  return (
    <>
      <div className={classes.summary}>
        <StatusWord status={status}>
          {word} since {formatClock(link.since)}
          {lastSeen}
        </StatusWord>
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
        <LinkRemedy
          connection={connection}
          error={error}
          onRetry={() => void client.connections.connect({ id: connection.id }).catch(tellFailure)}
        />
        <CopyButton text={errorReport(error)} label="Copy details" variant="text" size="xs" />
      </div>
    </>
  )
}
