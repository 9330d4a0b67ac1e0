// Runs a batch of independent items, a few at a time. A failed item does not stop the others.
import { AppError } from '../../../shared/errors.ts'
import { toAppError } from '../docker/toAppError.ts'
import type { StepSighting, StepTools } from './accepted.ts'
import { takeSteps, type Closing, type Glimpse, type Step } from './steps.ts'

interface Taken {
  readonly state: 'done' | 'skipped'
  readonly detail: string
  /** Additional log lines, if `detail` is not enough. */
  readonly log?: readonly string[]
}

export interface Place {
  readonly title: string
  /** Throws if the item fails. */
  take(signal: AbortSignal, tools: StepTools): Promise<Taken> | AsyncGenerator<Glimpse, Taken>
}

/**
 * Yields the progress after each change. If some items fail, throws one error with their distinct messages and hints and the
 * count. Items that have not started when `signal` aborts are skipped.
 * @param summarize describes a full or partial result, as in `created on 3 nodes`
 * @param sequential runs one item at a time and shows its progress
 */
export async function* takeEach(
  places: readonly Place[],
  words: (done: number, all: number) => string,
  tools: StepTools,
  signal: AbortSignal,
  { inTurn = false }: { readonly inTurn?: boolean } = {},
): AsyncGenerator<StepSighting> {
  let done = 0
  const errors: AppError[] = []
  const steps = places.map((place): Step => ({
    title: place.title,
    ...(inTurn ? {} : { needs: [] }),
    async *take(stepTools, stop) {
      try {
        const taking = place.take(stop, stepTools)
        const { state, detail, log = [] } = Symbol.asyncIterator in taking ? yield* taking : await taking
        if (state === 'done') done += 1
        if (log.length > 0) yield { detail, log }
        return { state, detail }
      } catch (thrown) {
        if (stop.aborted) return { state: 'stopped' }
        const error = toAppError(thrown, place.title)
        errors.push(error)
        return { state: 'failed', detail: error.message, error }
      }
    },
  }))
  const count = (): string => words(done, places.length)
  const closing: Closing = {
    ...(inTurn ? {} : { now: count }),
    done: count,
    standing: () => [...(signal.aborted ? [] : describeOtherErrors(errors)), count()].join(' '),
  }
  try {
    for await (const sighting of takeSteps(steps, closing, tools, signal)) {
      const ended = sighting.steps.filter(({ state }) => state !== 'waiting' && state !== 'running').length
      yield { ...sighting, progress: { done: ended, total: places.length } }
    }
  } catch (error) {
    if (!(error instanceof AppError) || errors.length < 2) throw error
    const hints = [...new Set(errors.map(({ hint }) => hint))].slice(0, MAX_LISTED_ERRORS)
    throw AppError.fromData({ ...error.toData(), hint: hints.join(' ') })
  }
}

/** The steps show the rest. */
const MAX_LISTED_ERRORS = 4

/** The sentences that follow the first error's message. */
function describeOtherErrors(errors: readonly AppError[]): string[] {
  const messages = [...new Set(errors.map(({ message }) => message))].slice(0, MAX_LISTED_ERRORS)
  const unlisted = errors.length - messages.length
  return [...messages.slice(1), ...(unlisted > 0 ? [`${unlisted} more failed.`] : [])]
}

/** Prefixes an error from `work` with its location, unless the message already names it. */
export async function naming<T>(where: string, work: Promise<T>): Promise<T> {
  try {
    return await work
  } catch (error) {
    if (!(error instanceof AppError) || error.message.includes(where)) throw error
    throw new AppError(error.code, `${where}: ${error.message}`, { hint: error.hint, cause: error })
  }
}
