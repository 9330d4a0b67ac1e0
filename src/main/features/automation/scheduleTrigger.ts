// Starts rules that run on a schedule.
import type { AutomationRule } from '#shared/state/automation.ts'
import type { RuleStore, StoredRule, RunReason } from './ruleStore.ts'
import type { AutomationDeps, RuleBlocker } from './deps.ts'
import { getNextTime, lastTimes } from './scheduleRunTimes.ts'
import { getDueBackup, isBackupRule, isRetry } from './backupRuns.ts'
import type { DueBackups } from './dueBackups.ts'
import type { Readiness } from './readiness.ts'
import { mustWait, type Turn } from './runOrder.ts'
import type { Runner } from './ruleRunner.ts'

type Schedule = Extract<AutomationRule['when'], { kind: 'schedule' }>

/** A run that starts later than this counts as missed. */
const MISSED_RUN_AFTER_MS = 60_000
const POSTPONE_MS = 30_000
const MAX_CLOCK_SKEW_MS = 3_600_000
const ON_TIME: RunReason = { trigger: 'schedule', why: 'schedule' }
const LATE: RunReason = { trigger: 'catchUp', why: 'schedule, late' }

export class ScheduleTrigger {
  readonly #deps: AutomationDeps
  readonly #runner: Runner
  readonly #readiness: Readiness
  readonly #backups: DueBackups
  /** The rules that were held back after a wake or for an earlier rule, by ID. */
  readonly #held = new Map<string, Turn & { readonly heldAt: number }>()
  /** The scheduled runs in progress, by rule ID. */
  readonly #started = new Map<string, Turn>()

  constructor(deps: AutomationDeps, runner: Runner, readiness: Readiness, backups: DueBackups) {
    this.#deps = deps
    this.#runner = runner
    this.#readiness = readiness
    this.#backups = backups
  }

  /**
   * Starts the rule if it is due. Call it in the order of `sortByDueTime`.
   * @param queue the rules that are waiting for their turn in this round of checks
   * @returns the problem that keeps the rule from starting, or null
   */
  check(stored: StoredRule, schedule: Schedule, now: Date, queue: Turn[]): RuleBlocker | null {
    const { ruleStore, isSettling } = this.#deps
    const { rule, nextAt } = stored
    const upcoming = getNextTime(schedule, now)
    if (nextAt !== null && nextAt.getTime() === upcoming?.getTime()) return this.#backups.retry(stored)
    const next = getNextTime(schedule, notBeforeLastRun(ruleStore, rule, now))
    // Reschedule if no run time is stored, or if the stored time is later than the schedule's next time. The
    // stored time can be too late if the system clock was set back.
    if (nextAt === null || (next !== null && nextAt > next)) {
      ruleStore.save(rule, next)
      return null
    }
    if (nextAt > now) return this.#backups.retry(stored)

    const nowMs = now.getTime()
    const isRecent = (time: number): boolean => Math.abs(nowMs - time) <= MISSED_RUN_AFTER_MS
    if (!isRecent(this.#held.get(rule.id)?.heldAt ?? 0)) this.#held.delete(rule.id)
    const held = this.#held.get(rule.id)
    const dueAt = getDueTime(stored, now)
    const turn = {
      rule,
      dueAt,
      isLate: held?.isLate ?? !isRecent(nextAt.getTime()),
      queuedAt: held?.queuedAt ?? nowMs,
    }
    const waitedFor = rule.problem?.code
    const isQueued = rule.overlap === 'wait' && (waitedFor === 'previousRun' || waitedFor === 'jobStalled')
    if (!schedule.catchUp && !isRecent(dueAt) && held === undefined && !isQueued) {
      const detail =
        waitedFor === 'clusterUnreachable' ? 'The cluster was unreachable' : 'Swarmdeck was not running'
      ruleStore.startRun(rule, ON_TIME, next, { outcome: 'missed', detail, log: [] })
      return null
    }
    const reason = { ...(turn.isLate ? LATE : ON_TIME), ...this.#describeDueBackup(rule, now) }
    const blocker = isSettling() ? null : this.#runner.blocker(rule)
    // With `catchUp`, the run waits without a time limit for the cluster to become reachable.
    if (blocker?.code === 'clusterUnreachable' && schedule.catchUp) return blocker
    if (blocker !== null) return this.#runner.waitOrGiveUp(rule, blocker, reason, next)
    if (this.#isFinishingOldBackup(turn))
      return { code: 'previousRun', text: 'Waiting for the previous run to finish' }
    if (isSettling() || this.#mustWait(turn, queue, nowMs)) {
      this.#held.set(rule.id, { ...turn, heldAt: nowMs })
      queue.push(turn)
      // A problem that disappeared during the wait would resolve its alert.
      return waitedFor === 'clusterUnreachable' ? null : rule.problem
    }
    const isSkipped = this.#runner.isBusy(rule)
    this.#runner.start(rule, reason, next, new Date(dueAt))
    this.#held.delete(rule.id)
    if (isSkipped) return null
    this.#started.set(rule.id, { ...turn, startedAt: nowMs })
    void this.#runner.result(rule.id)?.then(() => this.#started.delete(rule.id))
    return null
  }

  #mustWait(turn: Turn, queue: readonly Turn[], now: number): boolean {
    const [last] = this.#deps.ruleStore.runsOf([turn.rule.id], 1)
    if (last?.code === 'postponed' && Math.abs(now - Date.parse(last.beganAt)) < POSTPONE_MS) return true
    const readyMs = this.#readiness.readyMs(turn.rule.connectionId)
    return [...this.#started.values(), ...queue].some((earlier) => mustWait(turn, earlier, now, readyMs))
  }

  /** A retry, or a run from before a sleep, holds older data. It must not make the rule skip the new backup. */
  #isFinishingOldBackup({ rule, isLate }: Turn): boolean {
    const run = isBackupRule(rule) ? this.#deps.ruleStore.latestRun(rule.id) : null
    return run?.outcome === 'running' && (isLate || isRetry(run))
  }

  #describeDueBackup(rule: AutomationRule, now: Date): Pick<RunReason, 'dueBackup'> {
    if (!isBackupRule(rule)) return {}
    const { failingSince } = getDueBackup(rule, this.#deps.ruleStore.lastResult(rule.id)) ?? {}
    return { dueBackup: { since: now.toISOString(), retries: 0, failingSince } }
  }
}

export const sortByDueTime = (rules: readonly StoredRule[], now: Date): StoredRule[] =>
  rules
    .map((stored) => ({ stored, dueAt: getDueTime(stored, now) }))
    .sort((a, b) => a.dueAt - b.dueAt)
    .map(({ stored }) => stored)

/** Returns the latest scheduled time that has passed, or 0 if the rule is not due. */
function getDueTime({ rule: { on, when }, nextAt }: StoredRule, now: Date): number {
  if (!on || when.kind !== 'schedule' || nextAt === null || nextAt > now) return 0
  try {
    // `lastTimes` leaves out the current second.
    const passed = lastTimes(when, 2, new Date(now.getTime() + 1000)).filter((time) => time <= now)
    return Math.max(...[nextAt, ...passed].map(Number))
  } catch {
    // An invalid schedule must not stop the other rules. Its own check reports it.
    return nextAt.getTime()
  }
}

/**
 * Returns the last run's start time instead of `now` if the system clock was set back slightly. This prevents
 * the same run from starting twice.
 */
function notBeforeLastRun(ruleStore: RuleStore, rule: AutomationRule, now: Date): Date {
  const lastStart = new Date(ruleStore.latestRun(rule.id)?.beganAt ?? 0)
  return lastStart > now && lastStart.getTime() - now.getTime() < MAX_CLOCK_SKEW_MS ? lastStart : now
}
