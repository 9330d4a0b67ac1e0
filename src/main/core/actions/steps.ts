// Runs the steps of an action in sequence or in parallel, and reports the state of each step.
// A step can check whether its work is already done, so running the same steps again resumes the action.
import { AppError } from '#shared/errors.ts'
import { joinEvidence, type OperationStep, type StepFacts } from '#shared/state/operation.ts'
import { runPoller } from './pollProgress.ts'
import type { ProgressPoller, PollStatus } from './progressPoller.ts'
import { delayAbort } from '../platform/delayAbort.ts'
import type { StepStatus, StepTools } from './acceptedAction.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { formatList } from './previewText.ts'

export interface StepProgress {
  readonly detail: string
  readonly progress?: StepStatus['progress']
  readonly log?: readonly string[]
  readonly evidence?: string | undefined
  /** True once Docker has accepted the request. Dependent steps can then start without waiting for this step. */
  readonly isAccepted?: boolean
  /** True if the cluster is temporarily unreachable. `detail` gives the reason. */
  readonly isUnreachable?: boolean
}

/** The result of a step. The state `superseded` means that someone else made a conflicting change. */
export type Outcome =
  | { readonly state: 'done' | 'skipped' | 'superseded'; readonly detail: string; readonly facts?: StepFacts }
  /** The user stopped the operation. `step` overrides the status shown for the step. */
  | { readonly state: 'stopped'; readonly step?: Pick<OperationStep, 'state' | 'detail'> }
  /**
   * The step failed, but later steps still run. If `error` is set, it is thrown after the last step.
   * Otherwise, `StepsSummary.done` determines the result of the operation.
   */
  | {
      readonly state: 'failed'
      readonly detail: string
      readonly error?: AppError
      readonly facts?: StepFacts
    }

export interface Gate {
  /** The ID of the step to wait for. */
  readonly id: string
  /** Completes “Waiting for”. */
  readonly label: string
}

export interface Step {
  readonly title: string
  readonly facts?: StepFacts
  /** Other steps list this ID in `needs` to depend on this step. */
  readonly id?: string
  /**
   * The IDs of the steps that must finish before this step starts. Defaults to the previous step. Steps whose
   * dependencies have finished run in parallel.
   */
  readonly needs?: readonly string[]
  /** The steps that must have succeeded first. If one fails, this step and its dependents are skipped. */
  readonly gates?: readonly Gate[]
  /**
   * If true, the step runs even if the operation has failed or was stopped. Use this for steps that revert
   * temporary changes.
   */
  readonly always?: boolean
  /** If true, an error in this step stops all other steps. By default, only dependent steps are skipped. */
  readonly abortsAllOnError?: boolean
  /**
   * Checks whether the step is already done, for example by an earlier run. Returns a short description if it
   * is, and null otherwise.
   */
  checkDone?(tools: StepTools, signal: AbortSignal): Promise<string | null>
  /** Must return soon after `signal` aborts. If it throws, dependent steps are skipped. */
  run(tools: StepTools, signal: AbortSignal): AsyncGenerator<StepProgress, Outcome>
}

export interface StepsSummary {
  /** A short description of the overall progress. If missing or null, the latest step update is shown. */
  now?(): string | null
  /** Returns the result after all steps have run. A plain string is treated as a success message. */
  done(): string | Pick<StepStatus, 'state' | 'detail' | 'exitCode' | 'hasNodeFault'>
  /**
   * Describes the state that a failed or stopped operation left behind. Returns one sentence without a period.
   * It is called after the cleanup steps.
   */
  describeState(): string
}

/** How long a cleanup step (a step with `always`) may keep running after the operation is stopped. */
const CLEANUP_TIMEOUT_MS = 60_000
const MAX_PARALLEL_STEPS = 8

/**
 * Runs the steps and yields a status after each change. The last status has a state other than `running`. If
 * a step fails, its error is thrown instead.
 */
export async function* runSteps(
  steps: readonly Step[],
  summary: StepsSummary,
  tools: StepTools,
  signal: AbortSignal,
): AsyncGenerator<StepStatus> {
  const tracker = new StepTracker(steps, summary, signal)
  let runningCount = 0
  for (;;) {
    if (signal.aborted && tracker.isWaiting) tracker.end ??= stoppedByUser
    for (const index of tracker.ready().slice(0, MAX_PARALLEL_STEPS - tracker.busy)) {
      runningCount += 1
      void runStep(tracker, index, tools).finally(() => {
        runningCount -= 1
        tracker.wake()
      })
    }
    const next = tracker.next()
    if (next !== null) {
      yield next.status
      next.acknowledge()
    } else if (runningCount === 0) break
    else await tracker.changed()
  }
  tracker.skipRemaining()
  const { end } = tracker
  if (end === null) {
    const summaryResult = summary.done()
    const result =
      typeof summaryResult === 'string'
        ? { state: 'converged' as const, detail: summaryResult }
        : summaryResult
    const { detail } = result
    yield { ...tracker.toStatus(detail, tracker.isLastDetail(detail) ? [] : [detail]), ...result }
    return
  }
  if ('error' in end) {
    yield tracker.toStatus(summary.describeState())
    throw withStateSummary(end.error, summary.describeState())
  }
  const detail = `${end.why}. ${summary.describeState()}`
  yield { ...tracker.toStatus(detail, [detail]), state: end.state }
}

/** Never rejects: the outcome is recorded in the tracker. */
async function runStep(tracker: StepTracker, index: number, tools: StepTools): Promise<void> {
  const step = tracker.step(index)
  tracker.mark(index, 'running', '')
  await tracker.report({ detail: step.title })
  if (tracker.stop.aborted && step.always !== true) {
    tracker.mark(index, 'waiting', '')
    return
  }
  const limit =
    step.always === true
      ? delayAbort(tracker.stop, CLEANUP_TIMEOUT_MS)
      : { signal: tracker.stop, end: () => {} }
  try {
    const doneDetail = (await step.checkDone?.(tools, limit.signal)) ?? null
    const outcome =
      doneDetail === null ? await consumeStep(tracker, index, tools, limit.signal) : done(doneDetail)
    if (outcome.state === 'stopped') {
      tracker.mark(
        index,
        outcome.step?.state ?? 'skipped',
        outcome.step?.detail ?? 'Stopped before completion',
      )
      tracker.end ??= stoppedByUser
      return
    }
    const { state, detail, facts } = outcome
    if (state === 'failed') {
      tracker.failed ??= outcome.error ?? null
      tracker.mark(index, 'failed', detail, facts)
      tracker.skipGatedSteps(index)
      await tracker.report({ detail, log: [`${step.title} failed: ${detail}`] })
      return
    }
    tracker.mark(index, state === 'done' ? 'done' : 'skipped', detail, facts)
    if (state === 'superseded') tracker.end ??= { state, why: detail }
    await tracker.report({ detail, log: [`${step.title}: ${detail === '' ? state : detail}`] })
  } catch (error) {
    const reason = errorMessage(error)
    tracker.mark(index, 'failed', reason)
    tracker.blockDependents(index)
    if (tracker.end === null || !('error' in tracker.end)) tracker.end = { error }
    if (step.abortsAllOnError === true) tracker.halt()
    await tracker.report({ detail: reason, log: [`${step.title} failed: ${reason}`] })
  } finally {
    limit.end()
  }
}

async function consumeStep(
  tracker: StepTracker,
  index: number,
  tools: StepTools,
  signal: AbortSignal,
): Promise<Outcome> {
  const generator = tracker.step(index).run(tools, signal)
  for (;;) {
    const next = await generator.next()
    if (next.done === true) return next.value
    const { detail, progress, isAccepted } = next.value
    if (progress !== undefined) tracker.count(index, progress)
    if (isAccepted === true) tracker.release(index)
    tracker.mark(index, 'running', detail)
    await tracker.report(next.value)
  }
}

const done = (detail: string): Outcome => ({ state: 'done', detail })

type End = { readonly state: 'stopped' | 'superseded'; readonly why: string } | { readonly error: unknown }
const stoppedByUser: End = { state: 'stopped', why: 'Stopped' }

interface QueuedUpdate {
  readonly update: StepProgress
  readonly acknowledge: () => void
}

/**
 * Tracks the state of all steps. A step pauses after each progress report until the caller of `runSteps`
 * reads it.
 */
class StepTracker {
  readonly #steps: readonly Step[]
  readonly #summary: StepsSummary
  readonly #halting = new AbortController()
  readonly #list: OperationStep[]
  /** For each step, the indexes of its dependencies. */
  readonly #needs: ReadonlyArray<readonly number[]>
  readonly #gates: ReadonlyArray<ReadonlyArray<Gate & { readonly index: number }>>
  /** The steps that threw an error, plus the steps that are skipped because they depend on a failed step. */
  readonly #blocked = new Set<number>()
  /** Steps whose request Docker has accepted. These steps are only waiting for the change to finish. */
  readonly #accepted = new Set<number>()
  readonly #progress = new Map<number, StepStatus['progress']>()
  readonly #queue: QueuedUpdate[] = []
  #lastLine = ''
  #wake = (): void => {}
  end: End | null = null
  failed: AppError | null = null
  /** Aborts when the user stops the operation, or when a step with `abortsAllOnError` throws. */
  readonly stop: AbortSignal

  constructor(steps: readonly Step[], summary: StepsSummary, signal: AbortSignal) {
    this.#steps = steps
    this.#summary = summary
    this.stop = AbortSignal.any([signal, this.#halting.signal])
    this.#list = steps.map(({ title, facts }) => ({
      title,
      state: 'waiting',
      detail: '',
      ...(facts && { facts }),
    }))
    const indexes = new Map(
      steps.flatMap(({ id }, index) => (id === undefined ? [] : [[id, index] as const])),
    )
    this.#needs = steps.map(({ needs }, index) =>
      needs === undefined ? (index === 0 ? [] : [index - 1]) : needs.map((id) => getStepIndex(indexes, id)),
    )
    this.#gates = steps.map(({ gates = [] }) =>
      gates.map((gate) => ({ ...gate, index: getStepIndex(indexes, gate.id) })),
    )
  }

  step(index: number): Step {
    const step = this.#steps[index]
    if (step === undefined) throw new AppError('internal', `There is no step ${index}.`)
    return step
  }

  /** Returns the waiting steps whose dependencies are met. Once the operation is stopped, only `always` steps qualify. */
  ready(): number[] {
    const isEnding = this.stop.aborted || (this.end !== null && !('error' in this.end))
    return this.#list.flatMap(({ state }, index) => {
      if (state !== 'waiting') return []
      const isAlways = this.step(index).always === true
      if (isAlways) return this.#areDependenciesFinished(index, isEnding) ? [index] : []
      const isBlocked = isEnding || this.#blocked.has(index) || this.#listClosedGates(index).length > 0
      return !isBlocked && this.#needs[index]?.every((each) => this.#canDependentsStart(each)) === true
        ? [index]
        : []
    })
  }

  mark(index: number, state: OperationStep['state'], detail: string, added?: StepFacts): void {
    const accepted = state === 'running' && this.#accepted.has(index)
    const { title, facts: initial } = this.step(index)
    const facts = added ? { ...initial, ...added } : initial
    this.#list[index] = { title, state, detail, ...(accepted && { accepted }), ...(facts && { facts }) }
  }

  blockDependents(index: number): void {
    this.#blocked.add(index)
    for (const [each, needs] of this.#needs.entries())
      if (!this.#blocked.has(each) && (needs.includes(index) || this.#hasGate(each, index)))
        this.blockDependents(each)
  }

  /** Marks the steps at once, because a deploy holds its lock for as long as a step may still start. */
  skipGatedSteps(failed: number): void {
    for (const index of this.#list.keys()) if (this.#hasGate(index, failed)) this.blockDependents(index)
    for (const index of this.#blocked)
      if (this.#list[index]?.state === 'waiting' && this.step(index).always !== true) this.#skip(index)
  }

  /** Lets dependent steps start, and stops counting this step toward the parallel limit. */
  release(index: number): void {
    this.#accepted.add(index)
  }

  halt(): void {
    this.#halting.abort()
  }

  /** The number of running steps whose request Docker has not accepted yet. */
  get busy(): number {
    return this.#list.filter(({ state }, index) => state === 'running' && !this.#accepted.has(index)).length
  }

  count(index: number, progress: StepStatus['progress']): void {
    this.#progress.delete(index)
    this.#progress.set(index, progress)
  }

  /** Queues a progress update. Resolves once the caller of `runSteps` has read it. */
  async report(update: StepProgress): Promise<void> {
    await new Promise<void>((acknowledge) => {
      this.#queue.push({ update, acknowledge })
      this.wake()
    })
  }

  /**
   * Merges the queued updates into one status. If several steps log the same line, such as a lost connection
   * message, the line appears only once.
   */
  next(): { readonly status: StepStatus; acknowledge(): void } | null {
    const updates = this.#queue.splice(0)
    const last = updates.at(-1)?.update
    if (last === undefined) return null
    const log = updates
      .flatMap(({ update }) => update.log ?? [])
      .filter((line) => {
        const isNew = line !== this.#lastLine
        this.#lastLine = line
        return isNew
      })
    const detail = (last.isUnreachable === true ? null : this.#summary.now?.()) ?? last.detail
    return {
      status: { ...this.toStatus(detail, log), evidence: joinEvidence(updates.map(({ update }) => update)) },
      acknowledge: () => {
        for (const { acknowledge } of updates) acknowledge()
      },
    }
  }

  changed(): Promise<void> {
    return new Promise((resolve) => {
      this.#wake = resolve
    })
  }

  wake(): void {
    this.#wake()
  }

  skipRemaining(): void {
    for (const [index, { state }] of this.#list.entries()) {
      if (state === 'waiting') this.#skip(index)
    }
    if (this.end === null && this.failed !== null) this.end = { error: this.failed }
  }

  get isWaiting(): boolean {
    return this.#list.some(({ state }) => state === 'waiting')
  }

  isLastDetail(detail: string): boolean {
    return this.#list.at(-1)?.detail === detail
  }

  toStatus(detail: string, log: readonly string[] = []): StepStatus {
    const steps = this.#list.map((step, index) => {
      const isWaiting = step.state === 'waiting' && !this.#blocked.has(index)
      const labels = isWaiting ? this.#listClosedGates(index).map(({ label }) => label) : []
      return labels.length === 0 ? step : { ...step, detail: `Waiting for ${formatList(labels)}` }
    })
    return { state: 'running', progress: this.#getTotalProgress(), detail, log, steps }
  }

  #skip(index: number): void {
    this.mark(index, 'skipped', 'Not started', { isNotStarted: true })
  }

  #hasGate(index: number, gate: number): boolean {
    return this.#gates[index]?.some((each) => each.index === gate) === true
  }

  #listClosedGates(index: number): Gate[] {
    const isOpen = (gate: number) => ['done', 'skipped'].includes(this.#list[gate]?.state ?? '')
    return this.#gates[index]?.filter((gate) => !isOpen(gate.index)) ?? []
  }

  /** Returns the total progress of parallel steps, or the latest progress of sequential steps. */
  #getTotalProgress(): StepStatus['progress'] {
    const counts = [...this.#progress.values()].filter((each) => each !== null)
    if (!this.#steps.some(({ needs }) => needs !== undefined))
      return [...this.#progress.values()].at(-1) ?? null
    if (counts.length === 0) return null
    const sum = (of: 'done' | 'total'): number => counts.reduce((all, each) => all + each[of], 0)
    return { done: sum('done'), total: sum('total') }
  }

  #canDependentsStart(index: number): boolean {
    const state = this.#list[index]?.state
    if (state === 'running') return this.#accepted.has(index)
    return state === 'done' || state === 'skipped' || (state === 'failed' && !this.#blocked.has(index))
  }

  /** Whether each dependency of the step has either finished or will never start. */
  #areDependenciesFinished(index: number, isEnding: boolean): boolean {
    return (this.#needs[index] ?? []).every((each) => {
      const state = this.#list[each]?.state
      if (state === 'running') return false
      if (state !== 'waiting') return true
      const isSkipped = this.step(each).always !== true && (isEnding || this.#blocked.has(each))
      return isSkipped && this.#areDependenciesFinished(each, isEnding)
    })
  }
}

function getStepIndex(indexes: ReadonlyMap<string, number>, id: string): number {
  const index = indexes.get(id)
  if (index === undefined) throw new AppError('internal', `There is no step ${id}.`)
  return index
}

/** Appends `stateSummary` to the error message, so that the user knows which changes were already made. */
function withStateSummary(error: unknown, stateSummary: string): AppError {
  if (!(error instanceof AppError))
    return new AppError('internal', `A step failed unexpectedly. ${stateSummary}.`, { cause: error })
  const { field, details } = error
  return new AppError(error.code, `${error.message} ${stateSummary}.`, {
    hint: error.hint,
    cause: error,
    ...(field === undefined ? {} : { field }),
    ...(details === undefined ? {} : { details }),
  })
}

/**
 * Polls Docker until the change that `follower` monitors has finished, and yields its progress.
 * @returns the final status, or null if the user stopped the operation
 */
export async function* watch(
  tools: StepTools,
  signal: AbortSignal,
  follower: ProgressPoller,
): AsyncGenerator<StepProgress, PollStatus | null> {
  const deps = {
    engine: (each: AbortSignal) => tools.engine(each),
    nodes: () => tools.state().nodes,
    history: () => tools.history?.(),
  }
  for await (const status of runPoller(follower, deps, signal)) {
    const { state, detail, progress, log, evidence, isUnreachable = false } = status
    // `runStep` logs the final result, so omit that line here to avoid a duplicate.
    const lines = state === 'running' ? log : log.filter((line) => !line.endsWith(detail))
    yield { detail, log: lines, evidence, isUnreachable, ...(progress === null ? {} : { progress }) }
    if (state !== 'running') return status
  }
  return null
}

/** Returns a generator's result and discards its progress. */
export async function runToEnd<Result>(work: AsyncGenerator<unknown, Result>): Promise<Result> {
  for (;;) {
    const next = await work.next()
    if (next.done === true) return next.value
  }
}
