// Runs a rule's actions and records the result. The triggers decide when a rule runs.
import { getActionLabels, type Action } from '#shared/actions/index.ts'
import { isNotStarted } from '#shared/state/deployTurn.ts'
import { AppError, type ErrorCode } from '#shared/errors.ts'
import type { AutomationRule } from '#shared/state/automation.ts'
import { joinEvidence, commandResults, storedResults, type Operation } from '#shared/state/operation.ts'
import { pluralize, formatList } from '#core/actions/previewText.ts'
import type { RunOutcome, RunReason } from './ruleStore.ts'
import type { AutomationDeps, RuleBlocker } from './deps.ts'
import { isBackupAction, isBackupRule, isRetry } from './backupRuns.ts'
import { canPostpone } from './runOrder.ts'
import { isTransientError } from '#core/jobs/retryPolicy.ts'
import { hostname } from 'node:os'

const MAX_LOG_LINES = 40
const MAX_WAIT_HOURS = 24
const MAX_POSTPONEMENTS = 3
const RECORD_RETRY_DELAY_MS = 30_000
const INTERRUPTED_BY_QUIT = 'Interrupted because Swarmdeck quit'

/**
 * A deploy that fails with one of these errors is not retried. It would fail again until someone changes the
 * files or deploys them manually.
 */
const PERMANENT_ERRORS = new Set<ErrorCode>([
  'compose.invalid',
  'input.invalid',
  'stack.blocked',
  'stack.revisionNotFound',
])

interface ActiveRun {
  readonly cancellation: AbortController
  readonly recorded: Promise<RunOutcome>
}

interface RunReport {
  readonly lines: string[]
  readonly operations: Operation[]
  readonly failures: Array<Pick<Operation, 'detail' | 'error' | 'exitCode'>>
  /** The reasons for the actions that were skipped because their stack is stopped. */
  readonly skipped: string[]
  readonly errors: NonNullable<RunOutcome['errors']>
}

export const CLUSTER_UNREACHABLE: RuleBlocker = {
  code: 'clusterUnreachable',
  text: 'Waiting for the cluster to become reachable',
}

export class Runner {
  readonly #deps: AutomationDeps
  readonly #closing = new AbortController()
  /** Keyed by rule ID. */
  readonly #active = new Map<string, ActiveRun>()

  constructor(deps: AutomationDeps) {
    this.#deps = deps
  }

  /**
   * Returns true if the rule is running. Also returns true if all of its actions target jobs that are still
   * running.
   */
  isBusy({ id, connectionId, actions }: AutomationRule): boolean {
    const { ruleStore: store, isJobRunning } = this.#deps
    return store.isRunning(id) || actions.every((action) => isJobRunning(connectionId, action))
  }

  /**
   * Starts a run, or records a skipped run if the rule is busy.
   * @param dueAt the scheduled time of this run
   * @returns the id of the run
   */
  start(rule: AutomationRule, reason: RunReason, nextAt: Date | null, dueAt?: Date): number {
    const { ruleStore: store } = this.#deps
    if (this.isBusy(rule))
      return store.startRun(rule, reason, nextAt, {
        outcome: 'skipped',
        code: 'overlap',
        detail: 'The previous run was still in progress',
        log: [],
      })
    const runId = store.startRun(rule, reason, nextAt)
    const cancellation = new AbortController()
    const recorded = this.#runAndRecord(runId, rule, reason, dueAt, cancellation.signal)
    this.#active.set(rule.id, { cancellation, recorded })
    return runId
  }

  /**
   * Stops the rule's current run and waits until the result is recorded. The run is recorded as `skipped`,
   * with the code `cancelled` and the given `detail`.
   * @returns false if this process is not running the rule
   */
  async cancel(ruleId: string, detail: string): Promise<boolean> {
    const run = this.#active.get(ruleId)
    if (run === undefined) return false
    run.cancellation.abort(new AppError('cancelled', detail))
    await run.recorded
    return true
  }

  /** Returns a promise for the result of the rule's current run, or undefined if this process is not running it. */
  result(ruleId: string): Promise<RunOutcome> | undefined {
    return this.#active.get(ruleId)?.recorded
  }

  /**
   * Stores or clears the rule's problem. If one problem replaces another, `since` is kept, unless the rule was
   * waiting for the cluster or a retry.
   */
  setProblem({ id, problem: current }: AutomationRule, problem: RuleBlocker | null): void {
    if (problem?.code === current?.code && problem?.text === current?.text) return
    const hasWaited =
      current?.code !== problem?.code &&
      (current?.code === 'clusterUnreachable' || current?.code === 'backupRetry')
    const since = current === null || hasWaited ? new Date().toISOString() : current.since
    this.#deps.ruleStore.setProblem(id, problem === null ? null : { ...problem, since })
  }

  /** Returns why the rule cannot start a run that is due, or null if the run can start. */
  blocker(rule: AutomationRule): RuleBlocker | null {
    if (!this.#deps.isConnected(rule.connectionId)) return CLUSTER_UNREACHABLE
    if (rule.overlap === 'wait' && this.isBusy(rule))
      return { code: 'previousRun', text: `Waiting for ${this.#describeBusy(rule)} to finish` }
    return null
  }

  /**
   * Decides whether a blocked rule keeps waiting to start. If it has waited too long, records a failed run
   * instead.
   * @returns `blocker` if the rule is still waiting, otherwise null
   */
  waitOrGiveUp(
    rule: AutomationRule,
    blocker: RuleBlocker,
    reason: RunReason,
    nextAt: Date | null,
  ): RuleBlocker | null {
    const waitedMs = rule.problem === null ? 0 : Date.now() - Date.parse(rule.problem.since)
    if (waitedMs < MAX_WAIT_HOURS * 3_600_000) return blocker
    const detail = `The run could not start within ${MAX_WAIT_HOURS} hours. ${blocker.text}`
    this.#deps.ruleStore.startRun(rule, reason, nextAt, {
      outcome: 'failed',
      code: 'timeout',
      detail,
      log: [],
    })
    return null
  }

  /**
   * Returns a problem if runs are being skipped because the previous run is still in progress. Without this
   * report, the user would not notice a job that never finishes.
   */
  skipping(rule: AutomationRule): RuleBlocker | null {
    if (!this.isBusy(rule) || this.#deps.ruleStore.runsOf([rule.id], 1)[0]?.code !== 'overlap') return null
    return { code: 'previousRun', text: `Runs will be skipped until ${this.#describeBusy(rule)} finishes` }
  }

  /** Returns a problem if the run is waiting for a job that cannot start, for example because its node is down. */
  stall({ id, connectionId, actions }: AutomationRule): RuleBlocker | null {
    const { ruleStore: store, isConnected, getStallReason } = this.#deps
    if (!isConnected(connectionId)) return null
    const [reason] = actions.flatMap((action) => getStallReason(connectionId, action) ?? [])
    if (reason === undefined || !store.isRunning(id)) return null
    return { code: 'jobStalled', text: `The job is stalled. ${reason}` }
  }

  close(): void {
    this.#closing.abort()
  }

  #describeBusy({ id, actions }: AutomationRule): string {
    if (this.#deps.ruleStore.isRunning(id)) return 'the previous run'
    return `the job ${formatList(
      actions.map((action) => getActionLabels(action).target.name),
      3,
    )}`
  }

  /** Records a result even if the run throws. Without a result, the rule would count as running forever. */
  async #runAndRecord(
    runId: number,
    rule: AutomationRule,
    reason: RunReason,
    dueAt: Date | undefined,
    cancelSignal: AbortSignal,
  ): Promise<RunOutcome> {
    try {
      return await this.#deps.track(rule, async () => {
        const report = await this.#runActions(rule, reason, cancelSignal)
        const result = this.#summarize(rule, report, cancelSignal)
        const isPostponed = dueAt !== undefined && this.#postpone(rule, report, dueAt)
        return this.#record(
          runId,
          rule,
          isPostponed ? { ...result, outcome: 'skipped', code: 'postponed' } : result,
        )
      })
    } catch (error) {
      const { message: detail } = this.#asAppError(error)
      return this.#record(runId, rule, { outcome: 'failed', code: 'actionFailed', detail, log: [] })
    }
  }

  /** Makes the rule due again if a quit, or an outage that had not been noticed yet, kept it from finishing. */
  #postpone(rule: AutomationRule, { failures, operations }: RunReport, dueAt: Date): boolean {
    const { ruleStore } = this.#deps
    if (failures.length === 0 || !canPostpone(rule)) return false
    const isOutage =
      operations.every(({ state }) => state === 'converged') &&
      failures.every(({ error }) => error !== null && isTransientError(AppError.fromData(error)))
    if (!isOutage && !this.#closing.signal.aborted) return false
    const current = ruleStore.find(rule.id)
    const earlier = ruleStore
      .runsOf([rule.id], MAX_POSTPONEMENTS + 1)
      .filter(({ code }) => code === 'postponed')
    if (current?.rule.on !== true || earlier.length >= MAX_POSTPONEMENTS) return false
    ruleStore.save(current.rule, dueAt)
    return true
  }

  #record(runId: number, rule: AutomationRule, result: RunOutcome): RunOutcome {
    this.#active.delete(rule.id)
    this.#save(runId, rule, result)
    return result
  }

  #save(runId: number, rule: AutomationRule, result: RunOutcome): void {
    const { ruleStore: store, log } = this.#deps
    const { id, when } = rule
    try {
      store.finishRun({ id: runId, ruleId: id }, result)
      if (when.kind === 'schedule' && when.once && result.outcome === 'done') store.remove(id)
    } catch (error) {
      // Do not retry during shutdown: the database may be closed. The next start marks the run as interrupted.
      if (this.#closing.signal.aborted) return
      log('error', 'A run could not be recorded', { error: String(error) })
      // Saving failed, possibly because the disk is full, so retry later. Until the result is saved, the rule
      // counts as running and cannot run again.
      setTimeout(() => this.#save(runId, rule, result), RECORD_RETRY_DELAY_MS).unref()
    }
  }

  /** Runs the rule's actions. Later actions still run if an earlier action fails, times out or is skipped. */
  async #runActions(
    { id, name, connectionId, actions }: AutomationRule,
    reason: RunReason,
    cancelSignal: AbortSignal,
  ): Promise<RunReport> {
    const { run, isJobRunning, caller } = this.#deps
    const signal = AbortSignal.any([this.#closing.signal, cancelSignal])
    const report: RunReport = { lines: [], operations: [], failures: [], skipped: [], errors: {} }
    const recordError = (action: Action, cause: string, isStopped = false): void => {
      const isQuitting = this.#closing.signal.aborted
      const message = isQuitting ? INTERRUPTED_BY_QUIT : cause
      if (!isBackupAction(action)) report.errors.other ??= message
      else
        report.errors.backup ??= {
          destination: action.destination,
          message,
          isStoppedByUser: isStopped && !isQuitting,
        }
    }
    const retried = isRetry(reason) ? reason.dueBackup : undefined
    for (const action of retried ? actions.filter(isBackupAction) : actions) {
      try {
        cancelSignal.throwIfAborted()
        if (isJobRunning(connectionId, action)) {
          report.lines.push(
            `Skipped ${getActionLabels(action).target.name}, because the job is still running`,
          )
          continue
        }
        const operation = await run(
          connectionId,
          action,
          {
            ...caller,
            ruleId: id,
            author: `Rule “${name}” on ${hostname()}`,
            ...(retried && { retryingSince: retried.since }),
          },
          signal,
        )
        const { state, title, detail, error, log } = operation
        report.operations.push(operation)
        report.lines.push(title, ...log.map(({ text }) => text), ...(error?.hint ? [error.hint] : []))
        if (state === 'converged') continue
        report.failures.push({ detail, error, exitCode: operation.exitCode })
        // The operation's detail joins the errors of all its steps.
        recordError(
          action,
          operation.steps.find((step) => step.state === 'failed')?.detail ?? detail,
          state === 'stopped',
        )
      } catch (thrown) {
        const error = this.#asAppError(thrown).toData()
        report.lines.push(error.message, ...(error.hint ? [error.hint] : []))
        if (error.code === 'stack.stopped') report.skipped.push(error.message)
        else {
          report.failures.push({ detail: error.message, error })
          recordError(action, error.message)
        }
      }
    }
    if (retried?.otherError !== undefined) {
      report.failures.push({ detail: retried.otherError, error: null })
      report.errors.other = retried.otherError
    }
    return report
  }

  #summarize(
    rule: AutomationRule,
    { lines, operations, failures, skipped, errors }: RunReport,
    cancelSignal: AbortSignal,
  ): RunOutcome {
    const { actions, when } = rule
    const results = storedResults(operations.flatMap(commandResults))
    const output = {
      log: lines.slice(-MAX_LOG_LINES),
      ...(results.length > 0 && { results }),
      ...(failures.length > 0 && isBackupRule(rule) && { errors }),
    }
    const [first] = failures
    if (first === undefined) {
      if (operations.length === 0 && skipped[0] !== undefined)
        return { outcome: 'skipped', code: 'stackStopped', detail: skipped[0], ...output }
      // Report a count for multiple actions, because showing only the last result would be misleading.
      const detail =
        operations.length > 1 ? `${operations.length} actions succeeded` : (operations[0]?.detail ?? '')
      return { outcome: 'done', detail, ...output }
    }
    const retry = when.kind === 'commit' ? { again: true } : {}
    if (this.#closing.signal.aborted)
      return { outcome: 'failed', code: 'interrupted', detail: INTERRUPTED_BY_QUIT, ...output, ...retry }
    if (cancelSignal.reason instanceof AppError)
      return { outcome: 'skipped', code: 'cancelled', detail: cancelSignal.reason.message, ...output }
    const count =
      failures.length > 1 ? `; ${failures.length} of ${pluralize(actions.length, 'action')} failed` : ''
    const errorCode = first.error?.code
    const exitCode = first.exitCode ?? first.error?.details?.['exitCode']
    const hasStarted = operations.length > 0 && !isNotStarted(first.error)
    // Count the run as skipped if someone else changed the stack before the deploy started. A later conflict
    // is a failure, because by then the commit is recorded and will not be retried.
    const lostRace = when.kind === 'commit' && errorCode === 'engine.conflict' && !hasStarted
    // Retry only if the error occurred before Docker accepted the deploy. A deploy that failed after that point
    // would fail the same way again.
    const isTemporary = errorCode !== undefined && !hasStarted && !PERMANENT_ERRORS.has(errorCode)
    return {
      outcome: lostRace ? 'skipped' : 'failed',
      code: lostRace ? 'conflict' : errorCode === 'timeout' ? 'timeout' : 'actionFailed',
      ...(typeof exitCode === 'number' && { exitCode }),
      detail: `${first.detail}${count}`,
      evidence: joinEvidence(operations),
      ...output,
      ...(lostRace || isTemporary ? retry : {}),
    }
  }

  #asAppError(error: unknown): AppError {
    if (error instanceof AppError) return error
    this.#deps.log('error', 'A rule failed unexpectedly', { error: String(error) })
    return new AppError('internal', 'The rule failed unexpectedly.')
  }
}
