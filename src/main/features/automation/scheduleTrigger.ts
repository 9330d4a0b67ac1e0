// Starts rules that run on a schedule.
import type { AutomationRule } from '../../../shared/state/automation.ts'
import type { RuleStore, StoredRule, RunReason } from './ruleStore.ts'
import type { AutomationDeps, Problem } from './deps.ts'
import { getNextTime } from './scheduleRunTimes.ts'
import type { Runner } from './ruleRunner.ts'

type Schedule = Extract<AutomationRule['when'], { kind: 'schedule' }>

/** A run that starts later than this counts as missed. */
const MISSED_RUN_AFTER_MS = 60_000
const MAX_CLOCK_SKEW_MS = 3_600_000
const ON_TIME: RunReason = { trigger: 'schedule', why: 'schedule' }
const LATE: RunReason = { trigger: 'catchUp', why: 'schedule, late' }

/**
 * Starts the rule if it is due.
 * @returns the problem that keeps the rule from starting, or null
 */
export function checkSchedule(
  { ruleStore }: AutomationDeps,
  runner: Runner,
  { rule, nextAt }: StoredRule,
  schedule: Schedule,
  now: Date,
): Problem | null {
  const upcoming = getNextTime(schedule, now)
  // Fast path: the next run time is unchanged, so no database query is needed.
  if (nextAt !== null && nextAt.getTime() === upcoming?.getTime()) return null
  const next = getNextTime(schedule, notBeforeLastRun(ruleStore, rule, now))
  // Reschedule if no run time is stored, or if the stored time is later than the schedule's next time. The
  // stored time can be too late if the system clock was set back.
  if (nextAt === null || (next !== null && nextAt > next)) {
    ruleStore.save(rule, next)
    return null
  }
  if (nextAt > now) return null
  const isLate = now.getTime() - nextAt.getTime() > MISSED_RUN_AFTER_MS
  const waitedFor = rule.problem?.code
  const isQueued = rule.overlap === 'wait' && (waitedFor === 'previousRun' || waitedFor === 'jobStalled')
  if (isLate && !schedule.catchUp && !isQueued) {
    const detail =
      waitedFor === 'clusterUnreachable' ? 'The cluster was unreachable' : 'Swarmdeck was not running'
    ruleStore.startRun(rule, ON_TIME, next, { outcome: 'missed', detail, log: [] })
    return null
  }
  const reason = isLate ? LATE : ON_TIME
  const blocker = runner.blocker(rule)
  // With `catchUp`, the run waits without a time limit for the cluster to become reachable. Returning
  // `blocker` raises an alert in the meantime.
  if (blocker?.code === 'clusterUnreachable' && schedule.catchUp) return blocker
  if (blocker !== null) return runner.waitOrGiveUp(rule, blocker, reason, next)
  runner.start(rule, reason, next)
  return null
}

/**
 * Returns the last run's start time instead of `now` if the system clock was set back slightly. This prevents
 * the same run from starting twice.
 */
function notBeforeLastRun(ruleStore: RuleStore, rule: AutomationRule, now: Date): Date {
  const lastStart = new Date(ruleStore.latestRun(rule.id)?.beganAt ?? 0)
  return lastStart > now && lastStart.getTime() - now.getTime() < MAX_CLOCK_SKEW_MS ? lastStart : now
}
