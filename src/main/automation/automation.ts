// Checks the triggers of all rules, in one process at a time, and reports the state of the rules.
import { isDeepStrictEqual } from 'node:util'
import { AppError } from '../../shared/errors.ts'
import type { AutomationRule, AutomationRun, AutomationState } from '../../shared/model/automation.ts'
import { pause } from '../../shared/pause.ts'
import { checkAlerts } from './alertTrigger.ts'
import { mostRuns, type KeptRule } from './automationBook.ts'
import { followedStacks, type FollowedStack } from './commitTrigger.ts'
import type { AutomationDeps } from './deps.ts'
import { scaledService, setFollowLabels, syncLabelRules } from './labelTrigger.ts'
import { LoadTrigger } from './loadTrigger.ts'
import { lastTimes } from './readSchedule.ts'
import { Rules } from './rules.ts'
import { Runner, type Problem } from './runner.ts'
import { checkSchedule } from './scheduleTrigger.ts'

const POLL_INTERVAL_MS = 2_000
const LABEL_INTERVAL_MS = 10_000
const PROBLEM_ALERT_AFTER_MS = 3_600_000
const MAX_LISTED_RUNS = 50

export class Automation {
  readonly rules: Rules
  readonly #deps: AutomationDeps
  readonly #runner: Runner
  readonly #load: LoadTrigger
  #labelsReadAt = 0

  constructor(deps: AutomationDeps) {
    this.#deps = deps
    this.rules = new Rules(deps)
    this.#runner = new Runner(deps)
    this.#load = new LoadTrigger(deps, this.#runner)
  }

  /** @returns a function that stops the checks */
  start(holdsLease: () => boolean): () => void {
    const timer = setInterval(() => {
      try {
        if (holdsLease()) this.check(new Date())
      } catch (error) {
        this.#deps.log('error', 'Rules could not be run', { error: String(error) })
      }
    }, POLL_INTERVAL_MS).unref()
    return () => clearInterval(timer)
  }

  /** Starts the rules that are due. */
  check(now: Date): void {
    const { book } = this.#deps
    // A run that a crash interrupted is not repeated.
    book.endLeftovers({
      outcome: 'failed',
      code: 'interrupted',
      detail: 'Swarmdeck stopped during the run',
      log: [],
    })
    if (Math.abs(now.getTime() - this.#labelsReadAt) >= LABEL_INTERVAL_MS) {
      this.#labelsReadAt = now.getTime()
      for (const connectionId of book.followingLabels()) syncLabelRules(this.#deps, connectionId)
    }
    for (const stored of book.rules())
      if (stored.rule.on) this.#runner.setProblem(stored.rule, this.#checkTrigger(stored, now))
  }

  /** @returns the id of the run @throws AppError `engine.notFound`; `engine.conflict` while it runs; `input.invalid` for a load rule */
  runNow(id: string): number {
    const { rule, nextAt } = this.rules.get(id)
    // The replica count in a load rule's action is only a placeholder.
    if (rule.when.kind === 'load')
      throw new AppError('input.invalid', `${rule.name} runs only when the load changes.`, {
        hint: 'Scale the service manually to change it now.',
      })
    if (this.#runner.isBusy(rule)) throw new AppError('engine.conflict', `${rule.name} is still running.`)
    return this.#runner.start(rule, { trigger: 'manual', why: 'by hand' }, nextAt)
  }

  /** Turns autoscaling by service labels on or off. */
  followLabels(connectionId: string, on: boolean): void {
    setFollowLabels(this.#deps, connectionId, on)
  }

  /** Names or ids of the services that an enabled load rule scales. */
  scaledByLoad(connectionId: string): ReadonlySet<string> {
    const rules = this.#deps.book.rules(connectionId)
    return new Set(rules.flatMap(({ rule }) => (rule.on ? (scaledService(rule) ?? []) : [])))
  }

  async *watch(
    connectionId: string,
    signal: AbortSignal,
    runsOf?: string,
  ): AsyncGenerator<{ rules: AutomationState[]; runs: AutomationRun[]; followsLabels: boolean }> {
    let shown: unknown = null
    while (!signal.aborted) {
      const { book } = this.#deps
      const rules = book
        .rules(connectionId)
        .map(({ rule, nextAt }) => ({
          ...rule,
          nextAt: rule.on && rule.when.kind === 'schedule' ? (nextAt?.toISOString() ?? null) : null,
          last: book.latest(rule.id),
        }))
        .sort((a, b) => a.name.localeCompare(b.name))
      const followsLabels = book.followingLabels().has(connectionId)
      const runs = book.runs(connectionId, runsOf === undefined ? MAX_LISTED_RUNS : mostRuns, runsOf)
      const next = { rules, runs, followsLabels }
      if (!isDeepStrictEqual(next, shown)) yield next
      shown = next
      // Polls, because another process may write to the same database.
      await pause(1_000, signal)
    }
  }

  /** Rules that need an alert: their last run failed, or their problem has lasted too long. */
  failures(
    connectionId: string,
  ): Array<{ readonly rule: AutomationRule; readonly because: string; readonly hasRun: boolean }> {
    return this.#deps.book.rules(connectionId).flatMap(({ rule }) => {
      if (!rule.on) return []
      const run = this.#deps.book.latest(rule.id)
      const hasRun = run?.outcome === 'failed'
      const { problem } = rule
      const isLong = problem !== null && Date.now() - Date.parse(problem.since) >= PROBLEM_ALERT_AFTER_MS
      const because = hasRun ? run.detail : isLong ? problem.text : null
      return because === null ? [] : [{ rule, because, hasRun }]
    })
  }

  /** The enabled rules of one cluster, or of all. `due` holds the last two scheduled times, latest first. */
  active(connectionId?: string): Array<{
    readonly name: string
    readonly actions: AutomationRule['actions']
    readonly due: readonly Date[]
    readonly failed: string | null
  }> {
    const { book } = this.#deps
    return book.rules(connectionId).flatMap(({ rule: { id, on, name, actions, when } }) => {
      if (!on) return []
      const run = book.latest(id)
      const due = when.kind === 'schedule' ? lastTimes(when, 2) : []
      return [{ name, actions, due, failed: run?.outcome === 'failed' ? run.detail : null }]
    })
  }

  followed(): FollowedStack[] {
    return followedStacks(this.#deps, this.#runner)
  }

  close(): void {
    this.#runner.close()
  }

  #checkTrigger(stored: KeptRule, now: Date): Problem | null {
    const { rule } = stored
    const { when } = rule
    // The commit watcher checks these rules on its own timer.
    if (when.kind === 'commit') return rule.problem
    if (when.kind === 'load') return this.#load.check(rule, when)
    const stall = this.#runner.stall(rule)
    const blocker =
      when.kind === 'alert'
        ? checkAlerts(this.#deps, this.#runner, rule, when.rule)
        : checkSchedule(this.#deps, this.#runner, stored, when, now)
    return stall ?? blocker
  }
}
