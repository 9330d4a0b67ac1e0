// Decides which due rules wait for an earlier one, so that the cluster ends up as the latest rule left it.
import { getActionLabels, type Action } from '#shared/actions/index.ts'
import type { AutomationRule } from '#shared/state/automation.ts'
import { HOUR_MS, MINUTE_MS } from '#shared/util/unitSizes.ts'
import { isBackupAction } from './backupRuns.ts'

/** How long a run holds up rules that change other things. */
const UNRELATED_WAIT_MS = 2 * MINUTE_MS
/** How long a run holds up rules that may change the same service or node. */
const RELATED_WAIT_MS = HOUR_MS
/** The longest wait behind unrelated rules in total. For a backup, also behind related rules. */
const MAX_QUEUE_WAIT_MS = 10 * MINUTE_MS

/** Scaling twice does no harm, so such a rule stays due if an outage or a quit interrupts it. */
export const canPostpone = ({ when, actions }: AutomationRule): boolean =>
  when.kind === 'schedule' && when.catchUp && actions.every(({ kind }) => kind === 'service.scale')

export interface Turn {
  readonly rule: AutomationRule
  /** The latest scheduled time that has passed. */
  readonly dueAt: number
  /** True if the rule missed a run. Waiting for its turn does not make it late. */
  readonly isLate: boolean
  /** When the rule started to wait for its turn. */
  readonly queuedAt: number
  readonly startedAt?: number
}

/** @param readyMs how long Swarmdeck has been awake and connected */
export function mustWait(turn: Turn, earlier: Turn, now: number, readyMs: number): boolean {
  const { rule, dueAt, isLate, queuedAt } = turn
  if (earlier.rule.id === rule.id || earlier.rule.connectionId !== rule.connectionId) return false
  const { startedAt = now } = earlier
  const isRelated = rule.actions.some((a) => earlier.rule.actions.some((b) => affects(a, b) || affects(b, a)))
  const wereBothWaiting = earlier.dueAt < dueAt && startedAt >= dueAt
  const runningMs = Math.min(readyMs, now - startedAt)
  // An earlier run that is postponed would otherwise be repeated after this one.
  if (!isLate && !earlier.isLate && !(isRelated && wereBothWaiting))
    return isRelated && canPostpone(earlier.rule) && runningMs < UNRELATED_WAIT_MS
  if (now - queuedAt >= MAX_QUEUE_WAIT_MS && (!isRelated || rule.actions.every(isBackupAction))) return false
  return runningMs < (isRelated ? RELATED_WAIT_MS : UNRELATED_WAIT_MS)
}

function affects(action: Action, other: Action): boolean {
  // Such a backup scales services down and up again.
  if (action.kind === 'backup.create') return action.meanwhile === 'stop' && other.kind === 'service.scale'
  // Two nodes must not be out of service at the same time.
  if (action.kind.startsWith('node.')) return other.kind.startsWith('node.')
  if (isBackupAction(action) || isBackupAction(other)) return false
  const { target } = getActionLabels(action)
  const { name } = getActionLabels(other).target
  return name === target.name || (target.kind === 'stack' && name.startsWith(`${target.name}_`))
}
