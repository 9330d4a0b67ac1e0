// Limits the messages about a problem that keeps returning. Its alerts still open and end each time, so that
// the list of problems is current, and automation rules react to each one.
import { isTaskProblem } from '#shared/services/serviceSeverity.ts'
import type { Alert } from '#shared/state/alert.ts'
import { HOUR_MS, MINUTE_MS } from '#shared/util/unitSizes.ts'
import { parseAlertKey } from './problemKey.ts'

export const FLAPPING_WINDOW_MS = 12 * HOUR_MS
const MIN_RELAPSE_HOLD_MS = 15 * MINUTE_MS

/** A broken service moves between findings, such as from down to crash looping. */
export function isSameOutage(key: string, otherKey: string, isCausedByTasks = false): boolean {
  const [one, other] = [parseAlertKey(key), parseAlertKey(otherKey)]
  // Two rules for one finding are separate, because the second may be an escalation.
  if (one.objectId !== other.objectId || one.kind === other.kind) return key === otherKey
  return (isCausedByTasks || isTaskProblem(one)) && isTaskProblem(other)
}

/** How long a problem must stay away before "Resolved" is sent. `recent` has its alerts of the last hours. */
export function getResolutionHoldMs({ since, period }: Alert, recent: readonly Alert[]): number {
  const ends = new Set(recent.flatMap(({ endedAt }) => (endedAt !== null && endedAt <= since ? endedAt : [])))
  if (ends.size > 1) return 3 * HOUR_MS
  const isRelapse = [...ends].some((end) => Date.parse(since) - Date.parse(end) < HOUR_MS)
  return isRelapse || period?.isRepeated ? 30 * MINUTE_MS : 0
}

/** A problem that returns before its "Resolved" is sent again only if it lasts much longer than before. */
export const getRelapseHoldMs = (recent: readonly Alert[]): number =>
  recent.reduce(
    (max, { since, endedAt }) =>
      Math.max(max, Math.min(HOUR_MS, 2 * (Date.parse(endedAt ?? since) - Date.parse(since)))),
    MIN_RELAPSE_HOLD_MS,
  )
