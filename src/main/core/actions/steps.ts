// Takes the steps of an action, in order or side by side, and says how it stands after each change: what was done, what was
// left out when the user stopped it, and what was put back. Running the same steps again resumes: each looks first whether it
// is done already.
import { AppError } from '../../../shared/errors.ts'
import type { OperationStep } from '../../../shared/model/operation.ts'
import { RETRY_TIMEOUT_MS, unreachableError } from './deadlines.ts'
import { passes, followBy } from './follow.ts'
import type { Follower, Sighting } from './sighting.ts'
import type { Engine } from '../docker/engine.ts'
import type { StepSighting, StepTools } from './accepted.ts'
import { pause } from '../../../shared/util/pause.ts'
import { errorMessage } from '../../../shared/util/errorMessage.ts'

/** What is seen while a step is under way. */
export interface Glimpse {
  readonly detail: string
  readonly progress?: StepSighting['progress']
  readonly log?: readonly string[]
  /** The cluster does the rest by itself: steps that need this one begin while it is followed. */
  readonly isAccepted?: boolean
  /** The cluster does not answer for now; `detail` says why. */
  readonly isAway?: boolean
}

/** How a step ended. `superseded`: someone else decided otherwise. */
export type Outcome =
  | { readonly state: 'done' | 'skipped' | 'superseded'; readonly detail: string }
  /** Not done, because the user asked to stop. `step`: how it stands all the same. */
  | { readonly state: 'stopped'; readonly step?: Pick<OperationStep, 'state' | 'detail'> }
  /**
   * Not all done, but no later step rests on it: those are taken, and the error is thrown at the end. Without an error, the
   * closing says how it ended.
   */
  | { readonly state: 'failed'; readonly detail: string; readonly error?: AppError }

export interface Step {
  readonly title: string
  /** For the `needs` of others. */
  readonly id?: string
  /** Ids of steps that must be done before; steps whose needs are met run side by side. Left out: the step before it. */
  readonly needs?: readonly string[]
  /** Puts back what earlier steps did for the time being: taken even where one failed or the user stopped. */
  readonly always?: boolean
  /** Where it throws, no other step begins, and those under way end as after a stop. Left out: only those that need it are left out. */
  readonly halts?: boolean
  /** One clause where it is done already, as after an earlier run; null where there is something to do. */
  already?(tools: StepTools, signal: AbortSignal): Promise<string | null>
  /** Ends by itself soon after `signal` aborts. Throws what keeps the steps that need it from being done. */
  take(tools: StepTools, signal: AbortSignal): AsyncGenerator<Glimpse, Outcome>
}

export interface Closing {
  /** While steps are under way, one clause about all of them. Left out, or null: what changed last says it. */
  now?(): string | null
  /** Where every step was taken, one clause; with a state where that is not `converged`. */
  done(): string | Pick<StepSighting, 'state' | 'detail' | 'exitCode'>
  /** What is now, where it ended before its end: one sentence without its full stop, read after everything was put back. */
  standing(): string
}

/** For putting back after a stop; milliseconds. */
const puttingBackMs = 60_000
/** So many steps run side by side. */
const atOnce = 8

/** Yields how it stands after each change; the last one has another state than `running`, or a failed step's error is thrown. */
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

/** Never rejects: how it ended is on the board. */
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
      board.mark(index, outcome.step?.state ?? 'skipped', outcome.step?.detail ?? 'Stopped in the middle')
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

/** How the steps stand. Each change is told before the step that made it goes on. */
class Board {
  readonly #steps: readonly Step[]
  readonly #closing: Closing
  readonly #halting = new AbortController()
  readonly #list: OperationStep[]
  /** By index, of each step: those that come before. */
  readonly #needs: ReadonlyArray<readonly number[]>
  /** Steps that threw, and those that rest on them, which are left out. */
  readonly #broken = new Set<number>()
  /** Steps that are only followed by now. */
  readonly #accepted = new Set<number>()
  readonly #progress = new Map<number, StepSighting['progress']>()
  readonly #told: Told[] = []
  #lastLine = ''
  #wake = (): void => {}
  end: End | null = null
  failed: AppError | null = null
  /** Aborts when the user stops, or a step that halts the others fails. */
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

  /** Waiting steps whose needs are met. Once it ends, only those that are always taken. */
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

  /** What needs this step cannot be done. */
  keepBack(index: number): void {
    this.#broken.add(index)
    for (const [each, needs] of this.#needs.entries())
      if (!this.#broken.has(each) && needs.includes(index)) this.keepBack(each)
  }

  /** What needs this step may begin, and one more may run beside it. */
  release(index: number): void {
    this.#accepted.add(index)
  }

  halt(): void {
    this.#halting.abort()
  }

  /** How many are under way and not only followed. */
  get busy(): number {
    return this.#list.filter(({ state }, index) => state === 'running' && !this.#accepted.has(index)).length
  }

  count(index: number, progress: StepSighting['progress']): void {
    this.#progress.delete(index)
    this.#progress.set(index, progress)
  }

  /** Resolves once it was seen. */
  async tell(glimpse: Glimpse): Promise<void> {
    await new Promise<void>((taken) => {
      this.#told.push({ glimpse, taken })
      this.wake()
    })
  }

  /** All that was told since the last time. What several steps say alike, as of a lost link, is logged once. */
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

  /** Whatever still waits is not begun any more. */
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

  /** Of steps that run side by side, the sum; else the last that was counted. */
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

  /** Whether all before it have ended, or will not begin any more. */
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

/** The error with how everything stands now, so that the user need not guess what was done. */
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

/** Goes on for a while after `signal` aborts: a stop must not keep what is temporary from being put back. */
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
/** One request has this long; milliseconds. */
const requestMs = 30_000
/**
 * So long an engine may go on answering that it failed; milliseconds. Managers that all lost their power need two to three
 * minutes until they lead again.
 */
const failingMs = 5 * 60_000

/**
 * Does one thing and does it again once the link or the swarm is back, where that was away. The request under way is not
 * cut off by a stop: whether it was carried out would not be known. An engine that answers, but only that it failed, is
 * given some minutes. Errors: `timeout` if the cluster is unreachable for `timeoutMs`.
 * @param verb must take being called a second time after an attempt whose answer was lost
 * @returns null where the user stopped it before it was done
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
      const because = isLate ? 'it does not answer' : errorMessage(error)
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
    `${error.message} The engine has answered so for ${Math.round(failingMs / 60_000)} minutes.`,
    { hint: error.hint, cause: error, ...(error.details === undefined ? {} : { details: error.details }) },
  )

/** Follows until it has ended. @returns how it ended; null where the user stopped it */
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
    // How it ended is logged with the step.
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
