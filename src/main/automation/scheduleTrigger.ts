// Starts rules that run on a schedule.
import type { AutomationRule } from '../../shared/model/automation.ts'
import type { AutomationBook, KeptRule } from './automationBook.ts'
import type { AutomationDeps } from './deps.ts'
import { nextOf } from './readSchedule.ts'
import type { Problem, Runner } from './runner.ts'

type Schedule = Extract<AutomationRule['when'], { kind: 'schedule' }>

/** A run that starts later than this counts as missed. */
const MISSED_RUN_AFTER_MS = 60_000
const MAX_CLOCK_SKEW_MS = 3_600_000

/** Starts the rule if it is due. @returns what it is waiting for */
export function checkSchedule(
  { book }: AutomationDeps,
  runner: Runner,
  { rule, nextAt }: KeptRule,
  schedule: Schedule,
  now: Date,
): Problem | null {
  const next = nextOf(schedule, notBeforeLastRun(book, rule, now))
  // If the clock was ahead and has been corrected, the stored time is too far in the future.
  if (nextAt === null || (next !== null && nextAt > next)) {
    book.save(rule, next)
    return null
  }
  if (nextAt > now) return null
  const isLate = now.getTime() - nextAt.getTime() > MISSED_RUN_AFTER_MS
  if (isLate && !schedule.catchUp) {
    const detail = 'Swarmdeck was not running, or the cluster was unreachable'
    book.begin(rule, { trigger: 'schedule', why: 'schedule' }, next, { outcome: 'missed', detail, log: [] })
    return null
  }
  const blocker = runner.blocker(rule)
  if (blocker !== null) return blocker
  runner.start(
    rule,
    isLate ? { trigger: 'catchUp', why: 'schedule, late' } : { trigger: 'schedule', why: 'schedule' },
    next,
  )
  return null
}

/** Keeps a clock that is set back slightly from making the same run due again. */
function notBeforeLastRun(book: AutomationBook, rule: AutomationRule, now: Date): Date {
  const lastStart = new Date(book.latest(rule.id)?.beganAt ?? 0)
  return lastStart > now && lastStart.getTime() - now.getTime() < MAX_CLOCK_SKEW_MS ? lastStart : now
}
