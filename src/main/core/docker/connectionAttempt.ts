// Runs one connection attempt under a timeout that pauses while the user answers a prompt.
import { AppError } from '../../../shared/errors.ts'
import type { PromptUser, Attempt } from '../dockerEndpoints/transportDeps.ts'
import { toAppError } from './toAppError.ts'
import { lowerFirst } from '../../../shared/text/strings.ts'

/** Just under 10 s, so that the user waits less than 10 s in total for a connection attempt. */
const ATTEMPT_TIMEOUT_MS = 9000
const TCP_TIMEOUT_MS = 6000

export interface AttemptOptions {
  readonly signal: AbortSignal
  readonly onStep: (step: string) => void
  readonly ask: PromptUser | null
}

/**
 * Times out after 9 s, not counting the time the user spends answering prompts.
 * Throws AppError `timeout`, the error from `work`, or the signal's reason if the caller
 * aborted.
 * @param firstStep The initial progress text, such as `Connecting to db1`.
 */
export async function runAttempt<T>(
  firstStep: string,
  options: AttemptOptions,
  work: (attempt: Attempt) => Promise<T>,
): Promise<T> {
  let step = firstStep
  const timeoutController = new AbortController()
  const clock = startPausableTimer(ATTEMPT_TIMEOUT_MS, () => {
    timeoutController.abort(
      new AppError(
        'timeout',
        `The connection timed out after ${ATTEMPT_TIMEOUT_MS / 1000} s while ${lowerFirst(step)}.`,
      ),
    )
  })
  const { ask } = options
  const attempt: Attempt = {
    signal: AbortSignal.any([options.signal, timeoutController.signal]),
    tcpTimeoutMs: TCP_TIMEOUT_MS,
    onStep: (next) => {
      step = next
      options.onStep(next)
    },
    withTimeoutPaused: (work) => clock.pausedDuring(work),
    ask: ask && ((question) => clock.pausedDuring(() => ask(question))),
  }
  attempt.onStep(step)
  try {
    return await work(attempt)
  } catch (error) {
    if (attempt.signal.aborted) throw toAppError(attempt.signal.reason, step)
    throw toAppError(error, step)
  } finally {
    clock.stop()
  }
}

function startPausableTimer(
  ms: number,
  onTimeout: () => void,
): { stop(): void; pausedDuring<T>(work: () => Promise<T>): Promise<T> } {
  let remainingMs = ms
  let started = performance.now()
  let timer = setTimeout(onTimeout, remainingMs)
  return {
    stop: () => clearTimeout(timer),
    async pausedDuring(work) {
      clearTimeout(timer)
      remainingMs -= performance.now() - started
      try {
        return await work()
      } finally {
        started = performance.now()
        timer = setTimeout(onTimeout, Math.max(remainingMs, 1000))
      }
    },
  }
}
