// Runs a rule's actions and records the run. The triggers decide when.
import { AppError, type ErrorCode } from '../../shared/errors.ts'
import type { AutomationRule, RuleProblem } from '../../shared/model/automation.ts'
import { counted } from '../actions/consequence.ts'
import type { Outcome, Reason } from './automationBook.ts'
import type { AutomationDeps } from './deps.ts'
import { recordImageRun } from './imageRuns.ts'

/** A problem before it is stored with the time that it started. */
export type Problem = Omit<RuleProblem, 'since'>

const MAX_LOG_LINES = 40

/** These errors repeat until somebody changes the files or deploys them manually, so the commit is not retried. */
const PERMANENT_ERRORS = new Set<ErrorCode>(['compose.invalid', 'stack.blocked', 'stack.revisionNotFound'])

interface ActiveRun {
  readonly cancellation: AbortController
  readonly recorded: Promise<void>
}

export class Runner {
  readonly #deps: AutomationDeps
  readonly #closing = new AbortController()
  /** By rule id. */
  readonly #active = new Map<string, ActiveRun>()

  constructor(deps: AutomationDeps) {
    this.#deps = deps
  }

  /** Whether the rule is running, or a job that it would restart. */
  isBusy({ id, connectionId, actions }: AutomationRule): boolean {
    const { book, isUnderWay } = this.#deps
    return book.isRunning(id) || actions.some((action) => isUnderWay(connectionId, action))
  }

  /** Starts a run, or records a skipped run if the rule is busy. @returns the id of the run */
  start(rule: AutomationRule, reason: Reason, nextAt: Date | null): number {
    const { book, track } = this.#deps
    if (this.isBusy(rule))
      return book.begin(rule, reason, nextAt, {
        outcome: 'skipped',
        code: 'overlap',
        detail: 'The previous run was still in progress',
        log: [],
      })
    const runId = book.begin(rule, reason, nextAt)
    const cancellation = new AbortController()
    const recorded = track(rule, () => this.#runAndRecord(runId, rule, cancellation.signal))
    this.#active.set(rule.id, { cancellation, recorded })
    return runId
  }

  /**
   * Stops the rule's current run, which is recorded as `skipped` with the code `cancelled` and this detail.
   * @returns after the run is recorded; false if this process is not running the rule
   */
  async cancel(ruleId: string, detail: string): Promise<boolean> {
    const run = this.#active.get(ruleId)
    if (run === undefined) return false
    run.cancellation.abort(new AppError('cancelled', detail))
    await run.recorded
    return true
  }

  /** Stores or clears the rule's problem. `since` stays the same until the rule has no problem. */
  setProblem({ id, problem: current }: AutomationRule, problem: Problem | null): void {
    if (problem?.code === current?.code && problem?.text === current?.text) return
    const since = current?.since ?? new Date().toISOString()
    this.#deps.book.note(id, problem === null ? null : { ...problem, since })
  }

  /** Why a run that is due cannot start yet. */
  blocker(rule: AutomationRule): Problem | null {
    if (!this.#deps.isLive(rule.connectionId))
      return { code: 'clusterUnreachable', text: 'Waiting for the cluster, which is unreachable' }
    if (rule.overlap === 'wait' && this.isBusy(rule))
      return { code: 'previousRun', text: 'Waiting for the previous run to finish' }
    return null
  }

  /** A job whose node is down waits for that node, and so does its run. */
  stall({ id, connectionId, actions }: AutomationRule): Problem | null {
    const { book, isLive, stalled } = this.#deps
    if (!isLive(connectionId) || !book.isRunning(id)) return null
    const [reason] = actions.flatMap((action) => stalled(connectionId, action) ?? [])
    return reason === undefined ? null : { code: 'jobStalled', text: `The job is stalled. ${reason}` }
  }

  close(): void {
    this.#closing.abort()
  }

  async #runAndRecord(runId: number, rule: AutomationRule, cancelled: AbortSignal): Promise<void> {
    const { book, log } = this.#deps
    const result = await this.#runActions(rule, cancelled)
    this.#active.delete(rule.id)
    try {
      book.end(runId, result)
      if (rule.when.kind === 'schedule' && rule.when.once && result.outcome === 'done') book.remove(rule.id)
    } catch (error) {
      // After the shutdown deadline the database is closed, and the next start records the run.
      if (!this.#closing.signal.aborted) log('error', 'A run could not be recorded', { error: String(error) })
    }
  }

  async #runActions(
    { id, connectionId, actions, when }: AutomationRule,
    cancelled: AbortSignal,
  ): Promise<Outcome> {
    const { book, run, caller, log } = this.#deps
    const signal = AbortSignal.any([this.#closing.signal, cancelled])
    const lines: string[] = []
    const failures: string[] = []
    let errorCode: ErrorCode | null = null
    let lastDetail = ''
    for (const action of actions) {
      try {
        cancelled.throwIfAborted()
        const operation = await run(connectionId, action, { ...caller, ruleId: id }, signal)
        recordImageRun(book, id, action, operation)
        lines.push(operation.title, ...operation.log.map(({ text }) => text))
        lastDetail = operation.detail
        if (operation.state !== 'converged') failures.push(operation.detail)
        if (operation.error?.code === 'engine.conflict') errorCode = operation.error.code
      } catch (error) {
        const message = error instanceof AppError ? error.message : 'The action failed unexpectedly.'
        if (!(error instanceof AppError)) log('error', 'A rule failed unexpectedly', { error: String(error) })
        errorCode = error instanceof AppError ? error.code : 'internal'
        lines.push(message)
        failures.push(message)
      }
    }
    const tail = lines.slice(-MAX_LOG_LINES)
    const [first] = failures
    if (first === undefined) return { outcome: 'done', detail: lastDetail, log: tail }
    const retry = when.kind === 'commit' ? { again: true } : {}
    if (this.#closing.signal.aborted) {
      const detail = 'Interrupted because Swarmdeck quit'
      return { outcome: 'failed', code: 'interrupted', detail, log: tail, ...retry }
    }
    if (cancelled.reason instanceof AppError)
      return { outcome: 'skipped', code: 'cancelled', detail: cancelled.reason.message, log: tail }
    const count =
      failures.length > 1 ? `; ${counted(failures.length, 'action')} of ${actions.length} failed` : ''
    // Another Swarmdeck deployed the commit first, or somebody changed the stack at the same time.
    const lostRace = when.kind === 'commit' && errorCode === 'engine.conflict'
    return {
      outcome: lostRace ? 'skipped' : 'failed',
      code: lostRace ? 'conflict' : 'actionFailed',
      detail: `${first}${count}`,
      log: tail,
      ...(errorCode !== null && !PERMANENT_ERRORS.has(errorCode) ? retry : {}),
    }
  }
}
