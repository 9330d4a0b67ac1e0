// Runs the steps of an action in sequence or in parallel, and reports which were done, skipped or reverted.
// Running the same steps again resumes the action, because each step first checks whether it is already done.
import { AppError } from '../../../shared/errors.ts'
import type { OperationStep } from '../../../shared/model/operation.ts'
import { RETRY_TIMEOUT_MS, unreachableError } from './deadlines.ts'
import { passes, followBy } from './follow.ts'
import type { Follower, Sighting } from './sighting.ts'
import type { Engine } from '../docker/engine.ts'
import type { StepSighting, StepTools } from './accepted.ts'
import { pause } from '../../../shared/util/pause.ts'
import { errorMessage } from '../../../shared/util/errorMessage.ts'

export interface Glimpse {
  readonly detail: string
  readonly progress?: StepSighting['progress']
  readonly log?: readonly string[]
  /** Docker does the rest, so dependent steps can start while this step is still being followed. */
  readonly isAccepted?: boolean
  /** The cluster is temporarily unreachable; `detail` gives the reason. */
  readonly isAway?: boolean
}

/** `superseded`: someone else made a conflicting change. */
export type Outcome =
  | { readonly state: 'done' | 'skipped' | 'superseded'; readonly detail: string }
  /** The user stopped the operation. `step` overrides the status shown for the step. */
  | { readonly state: 'stopped'; readonly step?: Pick<OperationStep, 'state' | 'detail'> }
  /**
   * A failure that does not block later steps. They still run, and `error` is thrown at the end. Without an
   * error, the summary decides the result.
   */
  | { readonly state: 'failed'; readonly detail: string; readonly error?: AppError }

export interface Step {
  readonly title: string
  /** Referenced by `needs`. */
  readonly id?: string
  /** Ids of the steps that must finish first. Default: the previous step. Ready steps run in parallel. */
  readonly needs?: readonly string[]
  /** Runs even after a failure or a stop. For steps that revert temporary changes. */
  readonly always?: boolean
  /** If this step throws, stop all other steps. By default, only its dependents are skipped. */
  readonly halts?: boolean
  /** Returns a short description if the step is already done, as after an earlier run. Otherwise null. */
  already?(tools: StepTools, signal: AbortSignal): Promise<string | null>
  /** Must return soon after `signal` aborts. If it throws, dependent steps are skipped. */
  take(tools: StepTools, signal: AbortSignal): AsyncGenerator<Glimpse, Outcome>
}

export interface Closing {
  /** One clause about the overall progress. If missing or null, the latest step update is shown. */
  now?(): string | null
  /** The result after all steps have run. A plain string means `converged`. */
  done(): string | Pick<StepSighting, 'state' | 'detail' | 'exitCode'>
  /** The state after a failure or stop, as one sentence without a period. Called after the cleanup steps. */
  standing(): string
}

/** How long cleanup steps may continue after a stop. */
const puttingBackMs = 60_000
const atOnce = 8

/** Yields a status after each change. Ends with a state other than `running`, or throws a failed step's error. */
export async function* takeSteps(
  steps: readonly Step[],
  closing: Closing,
  tools: StepTools,
  signal: AbortSignal,
): AsyncGenerator<StepSighting> {
  const board = new Board(steps, closing, signal)
  let open = 0
  for (;;) {
    if (signal.aborted && board.isWaiting) board.end ??= stoppedByUser
    for (const index of board.ready().slice(0, atOnce - board.busy)) {
      open += 1
      void takeStep(board, index, tools).finally(() => {
        open -= 1
        board.wake()
      })
    }
    const next = board.next()
    if (next !== null) {
      yield next.sighting
      next.taken()
    } else if (open === 0) break
    else await board.changed()
  }
  board.leaveOut()
  const { end } = board
  if (end === null) {
    const closed = closing.done()
    const result = typeof closed === 'string' ? { state: 'converged' as const, detail: closed } : closed
    const { detail } = result
    yield { ...board.seen(detail, board.isSaid(detail) ? [] : [detail]), ...result }
    return
  }
  if ('error' in end) {
    yield board.seen(closing.standing())
    throw withStanding(end.error, closing.standing())
  }
  const detail = `${end.why}. ${closing.standing()}`
  yield { ...board.seen(detail, [detail]), state: end.state }
}

/** Never rejects: the outcome is recorded in the tracker. */
async function takeStep(board: Board, index: number, tools: StepTools): Promise<void> {
  const step = board.step(index)
  board.mark(index, 'running', '')
  await board.tell({ detail: step.title })
  if (board.stop.aborted && step.always !== true) {
    board.mark(index, 'waiting', '')
    return
  }
  const limit = step.always === true ? lingering(board.stop) : { signal: board.stop, end: () => {} }
  try {
    const before = (await step.already?.(tools, limit.signal)) ?? null
    const outcome = before === null ? await take(board, index, tools, limit.signal) : done(before)
    if (outcome.state === 'stopped') {
      board.mark(index, outcome.step?.state ?? 'skipped', outcome.step?.detail ?? 'Stopped before completion')
      board.end ??= stoppedByUser
      return
    }
    const { state, detail } = outcome
    if (state === 'failed') {
      board.failed ??= outcome.error ?? null
      board.mark(index, 'failed', detail)
      await board.tell({ detail, log: [`${step.title} failed: ${detail}`] })
      return
    }
    board.mark(index, state === 'done' ? 'done' : 'skipped', detail)
    if (state === 'superseded') board.end ??= { state, why: detail }
    await board.tell({ detail, log: [`${step.title}: ${detail === '' ? state : detail}`] })
  } catch (error) {
    const because = errorMessage(error)
    board.mark(index, 'failed', because)
    board.keepBack(index)
    if (board.end === null || !('error' in board.end)) board.end = { error }
    if (step.halts === true) board.halt()
    await board.tell({ detail: because, log: [`${step.title} failed: ${because}`] })
  } finally {
    limit.end()
  }
}

async function take(board: Board, index: number, tools: StepTools, signal: AbortSignal): Promise<Outcome> {
  const taking = board.step(index).take(tools, signal)
  for (;;) {
    const next = await taking.next()
    if (next.done === true) return next.value
    const { detail, progress, isAccepted } = next.value
    if (progress !== undefined) board.count(index, progress)
    if (isAccepted === true) board.release(index)
    board.mark(index, 'running', detail)
    await board.tell(next.value)
  }
}

const done = (detail: string): Outcome => ({ state: 'done', detail })

type End = { readonly state: 'stopped' | 'superseded'; readonly why: string } | { readonly error: unknown }
const stoppedByUser: End = { state: 'stopped', why: 'Stopped' }

interface Told {
  readonly glimpse: Glimpse
  readonly taken: () => void
}

/** Tracks the state of all steps. A step continues only after its update has been consumed. */
class Board {
  readonly #steps: readonly Step[]
  readonly #closing: Closing
  readonly #halting = new AbortController()
  readonly #list: OperationStep[]
  /** For each step, the indexes of its dependencies. */
  readonly #needs: ReadonlyArray<readonly number[]>
  /** Steps that threw, and their dependents, which are skipped. */
  readonly #broken = new Set<number>()
  /** Steps that Docker has accepted and that are only being polled. */
  readonly #accepted = new Set<number>()
  readonly #progress = new Map<number, StepSighting['progress']>()
  readonly #told: Told[] = []
  #lastLine = ''
  #wake = (): void => {}
  end: End | null = null
  failed: AppError | null = null
  /** Aborts when the user stops the operation, or when a step with `halts` throws. */
  readonly stop: AbortSignal

  constructor(steps: readonly Step[], closing: Closing, signal: AbortSignal) {
    this.#steps = steps
    this.#closing = closing
    this.stop = AbortSignal.any([signal, this.#halting.signal])
    this.#list = steps.map(({ title }) => ({ title, state: 'waiting', detail: '' }))
    const places = new Map(steps.flatMap(({ id }, index) => (id === undefined ? [] : [[id, index] as const])))
    this.#needs = steps.map(({ needs }, index) =>
      needs === undefined ? (index === 0 ? [] : [index - 1]) : needs.map((id) => placeOf(places, id)),
    )
  }

  step(index: number): Step {
    const step = this.#steps[index]
    if (step === undefined) throw new AppError('internal', `There is no step ${index}.`)
    return step
  }

  /** Waiting steps whose dependencies are met. After a stop, only `always` steps. */
  ready(): number[] {
    const isEnding = this.stop.aborted || (this.end !== null && !('error' in this.end))
    return this.#list.flatMap(({ state }, index) => {
      if (state !== 'waiting') return []
      const isAlways = this.step(index).always === true
      if (isAlways) return this.#isOver(index, isEnding) ? [index] : []
      const isKeptBack = isEnding || this.#broken.has(index)
      return !isKeptBack && this.#needs[index]?.every((each) => this.#isSettled(each)) === true ? [index] : []
    })
  }

  mark(index: number, state: OperationStep['state'], detail: string): void {
    this.#list[index] = { title: this.step(index).title, state, detail }
  }

  keepBack(index: number): void {
    this.#broken.add(index)
    for (const [each, needs] of this.#needs.entries())
      if (!this.#broken.has(each) && needs.includes(index)) this.keepBack(each)
  }

  /** Lets dependent steps start, and stops counting this step toward the parallel limit. */
  release(index: number): void {
    this.#accepted.add(index)
  }

  halt(): void {
    this.#halting.abort()
  }

  /** The number of running steps that Docker has not accepted yet. */
  get busy(): number {
    return this.#list.filter(({ state }, index) => state === 'running' && !this.#accepted.has(index)).length
  }

  count(index: number, progress: StepSighting['progress']): void {
    this.#progress.delete(index)
    this.#progress.set(index, progress)
  }

  /** Resolves once the update has been consumed. */
  async tell(glimpse: Glimpse): Promise<void> {
    await new Promise<void>((taken) => {
      this.#told.push({ glimpse, taken })
      this.wake()
    })
  }

  /** Merges the queued updates. A line that several steps repeat, such as a lost connection, is logged once. */
  next(): { readonly sighting: StepSighting; taken(): void } | null {
    const told = this.#told.splice(0)
    const last = told.at(-1)?.glimpse
    if (last === undefined) return null
    const log = told
      .flatMap(({ glimpse }) => glimpse.log ?? [])
      .filter((line) => {
        const isNew = line !== this.#lastLine
        this.#lastLine = line
        return isNew
      })
    const detail = (last.isAway === true ? null : this.#closing.now?.()) ?? last.detail
    return {
      sighting: this.seen(detail, log),
      taken: () => {
        for (const { taken } of told) taken()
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

  leaveOut(): void {
    for (const [index, { state }] of this.#list.entries()) {
      if (state === 'waiting') this.mark(index, 'skipped', 'Not begun')
    }
    if (this.end === null && this.failed !== null) this.end = { error: this.failed }
  }

  get isWaiting(): boolean {
    return this.#list.some(({ state }) => state === 'waiting')
  }

  isSaid(detail: string): boolean {
    return this.#list.at(-1)?.detail === detail
  }

  seen(detail: string, log: readonly string[] = []): StepSighting {
    return { state: 'running', progress: this.#sum(), detail, log, steps: [...this.#list] }
  }

  /** The sum for parallel steps. For sequential steps, the most recent progress. */
  #sum(): StepSighting['progress'] {
    const counts = [...this.#progress.values()].filter((each) => each !== null)
    if (!this.#steps.some(({ needs }) => needs !== undefined))
      return [...this.#progress.values()].at(-1) ?? null
    if (counts.length === 0) return null
    const sum = (of: 'done' | 'total'): number => counts.reduce((all, each) => all + each[of], 0)
    return { done: sum('done'), total: sum('total') }
  }

  #isSettled(index: number): boolean {
    const state = this.#list[index]?.state
    if (state === 'running') return this.#accepted.has(index)
    return state === 'done' || state === 'skipped' || (state === 'failed' && !this.#broken.has(index))
  }

  /** Whether every dependency has finished or will never start. */
  #isOver(index: number, isEnding: boolean): boolean {
    return (this.#needs[index] ?? []).every((each) => {
      const state = this.#list[each]?.state
      if (state === 'running') return false
      if (state !== 'waiting') return true
      const isLeftOut = this.step(each).always !== true && (isEnding || this.#broken.has(each))
      return isLeftOut && this.#isOver(each, isEnding)
    })
  }
}

function placeOf(places: ReadonlyMap<string, number>, id: string): number {
  const place = places.get(id)
  if (place === undefined) throw new AppError('internal', `There is no step ${id}.`)
  return place
}

/** Appends the current state to the error, so that the user need not guess what was done. */
function withStanding(error: unknown, standing: string): AppError {
  if (!(error instanceof AppError))
    return new AppError('internal', `A step failed unexpectedly. ${standing}.`, { cause: error })
  const { field, details } = error
  return new AppError(error.code, `${error.message} ${standing}.`, {
    hint: error.hint,
    cause: error,
    ...(field === undefined ? {} : { field }),
    ...(details === undefined ? {} : { details }),
  })
}

/** Returns a signal that aborts some time after `signal`, so that temporary changes are reverted after a stop. */
function lingering(signal: AbortSignal): { readonly signal: AbortSignal; end(): void } {
  const late = new AbortController()
  let timer: NodeJS.Timeout | undefined
  const begin = (): void => {
    timer = setTimeout(() => late.abort(), puttingBackMs)
    timer.unref()
  }
  if (signal.aborted) begin()
  else signal.addEventListener('abort', begin, { once: true })
  return {
    signal: late.signal,
    end: () => {
      signal.removeEventListener('abort', begin)
      clearTimeout(timer)
    },
  }
}

const everyMs = 1000
const requestMs = 30_000
/**
 * How long to retry while Docker returns server errors. After a power loss, managers need two to three
 * minutes to elect a leader.
 */
const failingMs = 5 * 60_000

/**
 * Sends a request, and retries while the connection or the swarm is down. Server errors are retried for a few
 * minutes. A stop does not cancel a request in progress, because its result would be unknown.
 * Errors: `timeout` if the cluster is unreachable for `timeoutMs`.
 * @param request must be safe to repeat after a lost response
 * @returns null if the user stopped the operation first
 */
export async function* insist<T>(
  tools: StepTools,
  signal: AbortSignal,
  verb: (engine: Engine, signal: AbortSignal) => Promise<T>,
  timeoutMs = RETRY_TIMEOUT_MS,
): AsyncGenerator<Glimpse, { readonly value: T } | null> {
  let away = false
  const deadline = Date.now() + timeoutMs
  let failingSince: number | null = null
  while (!signal.aborted) {
    const limit = new AbortController()
    const timer = setTimeout(() => limit.abort(), requestMs)
    try {
      const engine = await tools.engine(signal)
      return { value: await verb(engine, limit.signal) }
    } catch (error) {
      const isLate = limit.signal.aborted
      const isStop = signal.aborted && error instanceof AppError && error.code === 'cancelled'
      if (!passes(error) && !isStop && !isLate) throw error
      if (signal.aborted) return null
      const isFailing = error instanceof AppError && error.code === 'engine.failed'
      if (isFailing) failingSince ??= Date.now()
      else if (!isLate) failingSince = null
      if (isFailing && Date.now() - (failingSince ?? 0) > failingMs) throw stillFailing(error)
      const because = isLate ? 'it is not responding' : errorMessage(error)
      if (Date.now() >= deadline) throw unreachableError(timeoutMs, because)
      const detail = `Waiting for the cluster: ${because}`
      yield away ? { detail, isAway: true } : { detail, isAway: true, log: [detail] }
      away = true
      await pause(everyMs, signal)
    } finally {
      clearTimeout(timer)
    }
  }
  return null
}

const stillFailing = (error: AppError): AppError =>
  new AppError(
    error.code,
    `${error.message} Docker has been returning this error for ${Math.round(failingMs / 60_000)} minutes.`,
    { hint: error.hint, cause: error, ...(error.details === undefined ? {} : { details: error.details }) },
  )

/** Polls until the change finishes. @returns the final status, or null if the user stopped the operation */
export async function* watch(
  tools: StepTools,
  signal: AbortSignal,
  follower: Follower,
): AsyncGenerator<Glimpse, Sighting | null> {
  const surroundings = {
    engine: (each: AbortSignal) => tools.engine(each),
    nodes: () => tools.state().nodes,
  }
  for await (const sighting of followBy(follower, surroundings, signal)) {
    const { state, detail, progress, log, isAway = false } = sighting
    // The step logs the final result itself.
    const lines = state === 'running' ? log : log.filter((line) => !line.endsWith(detail))
    yield { detail, log: lines, isAway, ...(progress === null ? {} : { progress }) }
    if (state !== 'running') return sighting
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
