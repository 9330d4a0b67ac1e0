// Previews what moves to the always-on host, and then shows the progress of each cluster's move.
import { Checkbox } from '@mantine/core'
import type { AlwaysOnMove } from '#shared/state/alwaysOn.ts'
import { useOperations } from '#api/clusterHooks.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import { operationStatus } from '../operations/operationStatus.ts'
import { OperationSteps } from '../operations/OperationSteps.tsx'
import { canMove, type ClusterMoves, type MoveOutcome } from './useClusterMoves.ts'
import classes from './AlwaysOn.module.css'

interface MoveProps {
  readonly moves: ClusterMoves
  /** The name of the always-on host. */
  readonly host: string
}

export function ClusterMoveList({ moves: { plans, selected, outcomes, phase, select }, host }: MoveProps) {
  return (
    <ul className={classes.moves} aria-label="Clusters">
      {(phase === 'choosing'
        ? plans
        : plans.filter((plan) => selected.includes(plan) || outcomes.has(plan.connectionId))
      ).map((plan) => (
        <li key={plan.connectionId}>
          <Checkbox
            label={plan.name}
            description={phase === 'choosing' && <MoveSummary plan={plan} host={host} />}
            checked={selected.includes(plan)}
            disabled={!canMove(plan) || phase !== 'choosing'}
            onChange={({ currentTarget }) => select(plan.connectionId, currentTarget.checked)}
          />
          <MoveResult outcome={outcomes.get(plan.connectionId)} />
        </li>
      ))}
    </ul>
  )
}

const joinNames = (
  plans: readonly AlwaysOnMove[],
  key: 'channels' | 'alertRules' | 'keptAlertRules',
): string => [...new Set(plans.flatMap((plan) => plan[key]))].join(', ')

/** Notification channels and the heartbeat apply to all clusters, so they are listed only once. */
export function MoveNotifications({ moves: { selected, withHeartbeat, setWithHeartbeat }, host }: MoveProps) {
  return (
    <>
      {selected[0]?.heartbeat === 'moves' && (
        <Checkbox
          label="Move the heartbeat"
          description={`Your monitoring service will then notify you when ${host} is down.`}
          checked={withHeartbeat}
          onChange={({ currentTarget }) => setWithHeartbeat(currentTarget.checked)}
        />
      )}
      {selected.some(({ notifies }) => !notifies) && (
        <div className={classes.notice} role="alert">
          <StatusGlyph status="warn" size={14} />
          <span>Without a channel such as email, alerts reach you only while this app runs.</span>
        </div>
      )}
    </>
  )
}

/** The notes that belong under Details. */
export function MoveNotes({ moves: { selected }, host }: MoveProps) {
  const [first] = selected
  const alertRules = joinNames(selected, 'alertRules')
  const keptAlertRules = joinNames(selected, 'keptAlertRules')
  const channels = joinNames(selected, 'channels')
  const lines = [
    ...selected.flatMap((plan) =>
      describeCopies(plan, host).map((line) => (selected.length > 1 ? `${plan.name}: ${line}` : line)),
    ),
    channels && `Channels to copy: ${channels}.`,
    selected.some(({ notifies }) => !notifies) &&
      'To hear of failed rules at any time, add a channel for “Automation failed” under Automation ▸ Alerts.',
    `The clusters stay available on this computer. Passwords and variables are sent over SSH, and stored encrypted on ${host}.`,
    alertRules && `Alert rules to copy: ${alertRules}.`,
    keptAlertRules && `${host} will keep its own settings for these alert rules: ${keptAlertRules}.`,
    ...(first?.localChannels ?? []).map(
      ({ name, why }) => `The channel “${name}” will not be copied, because ${why}.`,
    ),
    first?.heartbeat === 'hostHasOwn' &&
      `The heartbeat will not be moved, because ${host} already has a heartbeat.`,
    first?.heartbeat === 'local' &&
      'The heartbeat will not be moved, because its URL points to this computer.',
    first?.heartbeat === 'none' && `To be notified if ${host} goes down, set up a heartbeat in its settings.`,
  ]
  return <p className={classes.effects}>{lines.filter(Boolean).join('\n')}</p>
}

function MoveSummary({ plan, host }: { readonly plan: AlwaysOnMove; readonly host: string }) {
  const { obstacle, isThere, rules, staying } = plan
  if (obstacle !== null) return <>{obstacle}.</>
  const effects = [
    isThere && `${host} already has this cluster.`,
    rules.length > 0 && `Rules to move: ${rules.join(', ')}.`,
    ...staying.map(({ name, why, backup }) => !backup && `“${name}” will stay on this computer: ${why}`),
  ]
  return <span className={classes.effects}>{effects.filter(Boolean).join('\n')}</span>
}

function describeCopies(plan: AlwaysOnMove, host: string): string[] {
  const { isThere, stacks, gitLogins, registryLogins, destinations, passwords, logins } = plan
  const keyTargets = [
    ...plan.destinationLogins,
    ...(isThere || logins.length === 0 ? [] : [...logins, 'all nodes']),
  ]
  return [
    stacks.length > 0 && `Stack files and variables to copy for rules: ${stacks.join(', ')}.`,
    gitLogins.length > 0 && `Git credentials to copy: ${gitLogins.join(', ')}.`,
    registryLogins.length > 0 && `Registry credentials to copy: ${registryLogins.join(', ')}.`,
    destinations.length > 0 &&
      `Backup destinations to copy, with their credentials and passphrases: ${destinations.join(', ')}.`,
    !isThere && passwords && 'The cluster’s passwords will be copied.',
    keyTargets.length > 0 &&
      `${host}’s SSH key will be added to ${new Intl.ListFormat('en').format(keyTargets)}.`,
  ].filter((line) => line !== false)
}

function MoveResult({ outcome }: { readonly outcome: MoveOutcome | undefined }) {
  const operations = useOperations()
  if (outcome === undefined) return null
  if ('error' in outcome) return <ErrorNotice error={outcome.error} />
  const operation = operations.find(({ id }) => id === outcome.operationId)
  if (operation === undefined) return null
  const { state, detail, error } = operation
  return (
    <div className={classes.result}>
      <OperationSteps operation={operation} shown={state === 'running' ? '' : detail} />
      {state === 'failed' && error !== null ? (
        <ErrorNotice error={error} />
      ) : (
        state !== 'running' && (
          <div className={classes.notice}>
            <StatusGlyph status={operationStatus(operation).status} size={14} />
            <span>{detail}</span>
          </div>
        )
      )}
    </div>
  )
}
