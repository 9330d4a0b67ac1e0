// Runs a batch of independent items, a few at a time. A failed item does not stop the others.
import { AppError } from '#shared/errors.ts'
import { toAppError } from '../docker/toAppError.ts'
import type { StepStatus, StepTools } from './acceptedAction.ts'
import { pluralize } from './previewText.ts'
import { runSteps, type StepsSummary, type StepProgress, type Step } from './steps.ts'

interface BatchItemResult {
  readonly state: 'done' | 'skipped'
  readonly detail: string
  /** Additional log lines, if `detail` is not enough. */
  readonly log?: readonly string[]
}

export interface BatchItem {
  readonly title: string
  /** Throws if the item fails. */
  run(
    signal: AbortSignal,
    tools: StepTools,
  ): Promise<BatchItemResult> | AsyncGenerator<StepProgress, BatchItemResult>
}

/**
 * Yields the progress after each change. If any items fail, throws one combined error. That error contains
 * the number of failures and each distinct message and hint.
 * When `signal` aborts, items that have not started are skipped.
 * @param summarize describes a full or partial result, as in `created on 3 nodes`
 * @param sequential runs one item at a time and shows its progress
 */
export async function* runBatch(
  items: readonly BatchItem[],
  summarize: (done: number, all: number) => string,
  tools: StepTools,
  signal: AbortSignal,
  { sequential = false }: { readonly sequential?: boolean } = {},
): AsyncGenerator<StepStatus> {
  let done = 0
  const errors: AppError[] = []
  const steps = items.map((item): Step => ({
    title: item.title,
    ...(sequential ? {} : { needs: [] }),
    async *run(stepTools, stop) {
      try {
        const work = item.run(stop, stepTools)
        const { state, detail, log = [] } = Symbol.asyncIterator in work ? yield* work : await work
        if (state === 'done') done += 1
        if (log.length > 0) yield { detail, log }
        return { state, detail }
      } catch (thrown) {
        if (stop.aborted) return { state: 'stopped' }
        const error = toAppError(thrown, item.title)
        errors.push(error)
        return { state: 'failed', detail: error.message, error }
      }
    },
  }))
  const count = (): string => summarize(done, items.length)
  const summary: StepsSummary = {
    ...(sequential ? {} : { now: count }),
    done: count,
    describeState: () => [...(signal.aborted ? [] : describeOtherErrors(errors)), count()].join(' '),
  }
  try {
    for await (const status of runSteps(steps, summary, tools, signal)) {
      const finishedCount = status.steps.filter(
        ({ state }) => state !== 'waiting' && state !== 'running',
      ).length
      yield { ...status, progress: { done: finishedCount, total: items.length } }
    }
  } catch (error) {
    if (!(error instanceof AppError) || errors.length < 2) throw error
    const hints = [...new Set(errors.map(({ hint }) => hint))].slice(0, MAX_LISTED_ERRORS)
    throw AppError.fromData({ ...error.toData(), hint: hints.join(' ') })
  }
}

/** The maximum number of errors in the summary. Each step still shows its own error. */
const MAX_LISTED_ERRORS = 4

/** Returns the messages of all errors except the first, which `runSteps` already reports. */
function describeOtherErrors(errors: readonly AppError[]): string[] {
  const messages = [...new Set(errors.map(({ message }) => message))].slice(0, MAX_LISTED_ERRORS)
  const unlisted = errors.length - messages.length
  return [
    ...messages.slice(1),
    ...(unlisted > 0 ? [`${pluralize(unlisted, 'other step')} also failed.`] : []),
  ]
}

/**
 * If `work` fails, prepends `prefix` (such as a node name) to the error message. A message that already
 * contains the prefix is left unchanged.
 */
export async function withErrorPrefix<T>(prefix: string, work: Promise<T>): Promise<T> {
  try {
    return await work
  } catch (error) {
    if (!(error instanceof AppError) || error.message.includes(prefix)) throw error
    throw new AppError(error.code, `${prefix}: ${error.message}`, { hint: error.hint, cause: error })
  }
}
