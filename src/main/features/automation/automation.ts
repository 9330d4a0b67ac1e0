// Checks the triggers of all automation rules and reports the state of each rule. If several Swarmdeck
// processes share a database, only one of them checks the triggers.
import { AppError } from '#shared/errors.ts'
import type { AutomationRule, AutomationRun, AutomationState } from '#shared/state/automation.ts'
import { pollChanges } from '#core/jobs/watchChanges.ts'
import { startPeriodicJob } from '#core/jobs/periodicJob.ts'
import { checkAlerts } from './alertTrigger.ts'
import { MAX_RUNS_PER_RULE, type StoredRule } from './ruleStore.ts'
import { followedStacks, type FollowedStack } from './commitTrigger.ts'
import type { AutomationDeps, RuleBlocker } from './deps.ts'
import { scaledService, setFollowLabels, syncLabelRules } from './autoscalerLabelRules.ts'
import { AutoscalingTrigger } from './autoscalingTrigger.ts'
import { lastTimes } from './scheduleRunTimes.ts'
import { disableOrphanedRules } from './ruleOwners.ts'
import { checkOwner, checkRule } from './ruleChecks.ts'
import type { WorkCheck } from '../alerts/index.ts'
import { Rules } from './rules.ts'
import { Runner } from './ruleRunner.ts'
import { ScheduleTrigger, sortByDueTime } from './scheduleTrigger.ts'
import { findRunError, getDueBackup } from './backupRuns.ts'
import { DueBackups } from './dueBackups.ts'
import { Readiness } from './readiness.ts'
import type { Turn } from './runOrder.ts'
import type { ActiveRule } from '../backups/index.ts'
import { waitAtMost } from '#shared/util/withTimeout.ts'

const POLL_INTERVAL_MS = 2_000
const LABEL_INTERVAL_MS = 10_000
const MAX_LISTED_RUNS = 50

export class Automation {
  readonly rules: Rules
  readonly #deps: AutomationDeps
  readonly #runner: Runner
  readonly #load: AutoscalingTrigger
  readonly #readiness: Readiness
  readonly #backups: DueBackups
  readonly #schedule: ScheduleTrigger
  #labelsReadAt = 0

  constructor(deps: AutomationDeps) {
    this.#deps = deps
    this.rules = new Rules(deps)
    this.#runner = new Runner(deps)
    this.#load = new AutoscalingTrigger(deps, this.#runner)
    this.#readiness = new Readiness(deps)
    this.#backups = new DueBackups(deps, this.#runner, this.#readiness)
    this.#schedule = new ScheduleTrigger(deps, this.#runner, this.#readiness, this.#backups)
  }

  /** @returns a function that stops the checks */
  start(holdsLease: () => boolean): () => void {
    return startPeriodicJob({
      intervalMs: POLL_INTERVAL_MS,
      holdsLease,
      log: this.#deps.log,
      failureMessage: 'Rules could not be run',
      run: () => this.check(new Date()),
    })
  }

  /** Starts the rules that are due. */
  check(now: Date): void {
    const { ruleStore, caller, log } = this.#deps
    // Mark runs that were interrupted by a crash as failed. Only backups are retried.
    ruleStore.finishInterruptedRuns({
      outcome: 'failed',
      code: 'interrupted',
      detail: 'Swarmdeck stopped during the run',
      log: [],
    })
    disableOrphanedRules(this.#deps, caller)
    if (Math.abs(now.getTime() - this.#labelsReadAt) >= LABEL_INTERVAL_MS) {
      this.#labelsReadAt = now.getTime()
      for (const connectionId of ruleStore.followingLabels())
        try {
          syncLabelRules(this.#deps, connectionId)
        } catch (error) {
          log('error', 'Autoscaler labels could not be read', { connectionId, error: String(error) })
        }
    }
    const queue: Turn[] = []
    for (const stored of sortByDueTime(ruleStore.rules(), now))
      try {
        this.#readiness.observe(stored.rule.connectionId)
        if (stored.rule.on) this.#runner.setProblem(stored.rule, this.#checkTrigger(stored, now, queue))
      } catch (error) {
        this.#reportError(stored.rule, error)
      }
  }

  /**
   * @throws AppError `engine.notFound` if the rule does not exist
   * @throws AppError `engine.conflict` if the rule is already running
   * @throws AppError `input.invalid` if the rule is an autoscaling rule
   */
  runNow(id: string): AutomationRun {
    const { rule, nextAt } = this.rules.get(id)
    // An autoscaling rule cannot be run manually, because the replica count in its action is only a placeholder.
    if (rule.when.kind === 'load')
      throw new AppError('input.invalid', `${rule.name} runs only when the load changes.`, {
        hint: 'To change the replica count now, scale the service manually.',
      })
    if (this.#runner.isBusy(rule)) throw new AppError('engine.conflict', `${rule.name} is still running.`)
    // A scheduled backup stays due if this run fails too.
    const dueBackup = getDueBackup(rule, this.#deps.ruleStore.lastResult(id))
    this.#runner.start(rule, { trigger: 'manual', why: 'started manually', dueBackup }, nextAt)
    const [run] = this.#deps.ruleStore.runsOf([id], 1)
    if (run === undefined) throw new AppError('store.failed', 'The run was not saved.')
    return run
  }

  /** Waits for a run to finish and returns its result. Returns the run unchanged if `waitMs` elapses first. */
  async waitFor(run: AutomationRun, waitMs: number, signal: AbortSignal): Promise<AutomationRun> {
    const result = this.#runner.result(run.ruleId)
    if (waitMs === 0 || result === undefined) return run
    // Take the result from the runner instead of the database. When a one-time rule succeeds, the rule and
    // its run history are deleted from the database.
    const outcome = await waitAtMost(result, waitMs, signal)
    return outcome ? { ...run, ...outcome, endedAt: new Date().toISOString() } : run
  }

  stateOf({ rule, nextAt }: StoredRule): AutomationState {
    const { ruleStore } = this.#deps
    const last = ruleStore.latestRun(rule.id)
    const result =
      last?.outcome === 'running' || last?.outcome === 'missed' ? ruleStore.lastResult(rule.id) : last
    return {
      ...rule,
      nextAt: rule.on && rule.when.kind === 'schedule' ? (nextAt?.toISOString() ?? null) : null,
      last,
      isFailing: findRunError(rule, result) !== null,
    }
  }

  /** Turns autoscaling by service labels on or off. */
  followLabels(connectionId: string, on: boolean): void {
    setFollowLabels(this.#deps, connectionId, on)
  }

  /** Returns the names or IDs of the services that have an enabled autoscaling rule. */
  scaledByLoad(connectionId: string, rulesOnHost: readonly AutomationRule[] = []): ReadonlySet<string> {
    const rules = [...this.#deps.ruleStore.rules(connectionId).map(({ rule }) => rule), ...rulesOnHost]
    return new Set(rules.flatMap((rule) => (rule.on ? (scaledService(rule) ?? []) : [])))
  }

  async *watch(
    connectionId: string,
    signal: AbortSignal,
    runsOf?: string,
  ): AsyncGenerator<{ rules: AutomationState[]; runs: AutomationRun[]; followsLabels: boolean }> {
    const read = () => {
      const { ruleStore } = this.#deps
      const rules = ruleStore
        .rules(connectionId)
        .map((stored) => this.stateOf(stored))
        .sort((a, b) => a.name.localeCompare(b.name))
      const followsLabels = ruleStore.followingLabels().has(connectionId)
      const runs = ruleStore.runs(
        connectionId,
        runsOf === undefined ? MAX_LISTED_RUNS : MAX_RUNS_PER_RULE,
        runsOf,
      )
      return { rules, runs, followsLabels }
    }
    yield* pollChanges(read, 1_000, signal)
  }

  failures(connectionId: string): WorkCheck[] {
    const readyMs = this.#readiness.readyMs(connectionId)
    const tokens = this.#deps.tokens()
    return this.#deps.ruleStore
      .rules(connectionId)
      .flatMap(({ rule }) => [...checkRule(this.#deps, rule, readyMs), ...checkOwner(rule, tokens)])
  }

  /** Returns the enabled rules of one cluster, or of all clusters if no ID is given. */
  active(connectionId?: string): ActiveRule[] {
    const { ruleStore } = this.#deps
    return ruleStore.rules(connectionId).flatMap((stored) => {
      const { id, on, name, actions, when } = stored.rule
      if (!on) return []
      const run = ruleStore.lastResult(id)
      const due = when.kind === 'schedule' ? lastTimes(when, 2) : []
      const failed = findRunError(stored.rule, run)
      return [{ id, name, actions, due, failed, backup: this.#backups.stateOf(stored, run) }]
    })
  }

  followed(): FollowedStack[] {
    return followedStacks(this.#deps, this.#runner).map((stack) => ({
      ...stack,
      check: async (signal, ...rest) => {
        try {
          await stack.check(signal, ...rest)
        } catch (error) {
          signal.throwIfAborted()
          this.#reportError(this.rules.get(stack.id).rule, error)
        }
      },
    }))
  }

  close(): void {
    this.#runner.close()
  }

  #checkTrigger(stored: StoredRule, now: Date, queue: Turn[]): RuleBlocker | null {
    const { rule } = stored
    const { when } = rule
    // `CommitWatch` polls the repositories of these rules separately, so leave their status unchanged.
    if (when.kind === 'commit') return rule.problem
    if (when.kind !== 'schedule' && this.#deps.isSettling()) return rule.problem
    if (when.kind === 'load') return this.#load.check(rule, when, now)
    this.#backups.checkRecovery(rule)
    const stall = this.#runner.stall(rule)
    const blocker =
      when.kind === 'alert'
        ? checkAlerts(this.#deps, this.#runner, rule, when.rule)
        : this.#schedule.check(stored, when, now, queue)
    return stall ?? blocker ?? this.#runner.skipping(rule)
  }

  /**
   * Stores the error as the rule's `problem` until the next successful check. Does not rethrow, so that the
   * remaining rules are still checked.
   */
  #reportError(rule: AutomationRule, error: unknown): void {
    if (rule.problem?.code !== 'internal')
      this.#deps.log('error', 'A rule could not be checked', { ruleId: rule.id, error: String(error) })
    const reason =
      error instanceof AppError
        ? error.message
        : 'An unexpected error occurred. See Swarmdeck’s log for details.'
    this.#runner.setProblem(rule, { code: 'internal', text: `The rule could not be checked. ${reason}` })
  }
}
