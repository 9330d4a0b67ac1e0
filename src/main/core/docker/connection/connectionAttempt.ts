// Runs one connection attempt under a timeout that pauses while the user answers a prompt.
import { AppError } from '#shared/errors.ts'
import type { PromptUser, Attempt } from '../../dockerEndpoints/transportDeps.ts'
import { toAppError } from '../toAppError.ts'
import { lowerFirst } from '#shared/text/strings.ts'

/** Just under 10 s, so that the user waits less than 10 s in total for a connection attempt. */
const ATTEMPT_TIMEOUT_MS = 9000
const SLOW_SERVER_TIMEOUT_MS = 30_000
const SLOW_SERVER_NOTICE_MS = 4000
const TCP_TIMEOUT_MS = 6000

export interface AttemptOptions {
  readonly signal: AbortSignal
  readonly onStep: Attempt['onStep']
  readonly ask: PromptUser | null
  readonly isTest?: boolean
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
  const clock = new PausableTimer()
  const timeOutAt = (ms: number): void =>
    clock.set(ms, () =>
      timeoutController.abort(
        new AppError('timeout', `The connection timed out after ${ms / 1000} s while ${lowerFirst(step)}.`),
      ),
    )
  timeOutAt(ATTEMPT_TIMEOUT_MS)
  const { ask } = options
  let isPrompting = false
  const attempt: Attempt = {
    signal: AbortSignal.any([options.signal, timeoutController.signal]),
    isTest: options.isTest ?? false,
    tcpTimeoutMs: TCP_TIMEOUT_MS,
    onStep: (next, wait) => {
      step = next
      // A progress report would replace the prompt.
      if (!isPrompting) options.onStep(next, wait)
    },
    allowSlowServer: (slowStep) =>
      clock.set(SLOW_SERVER_NOTICE_MS, () => {
        attempt.onStep(slowStep, 'server')
        timeOutAt(SLOW_SERVER_TIMEOUT_MS)
      }),
    runSeparately: runAttempt,
    withTimeoutPaused: (work) => clock.pausedDuring(work),
    ask:
      ask &&
      ((question) => {
        isPrompting = true
        return clock.pausedDuring(() => ask(question)).finally(() => (isPrompting = false))
      }),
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

class PausableTimer {
  #elapsedMs = 0
  #updatedAt = performance.now()
  #pauses = 0
  #alarm: { readonly atMs: number; readonly run: () => void } | null = null
  #timer: NodeJS.Timeout | undefined

  /** Replaces the alarm. `atMs` counts from the timer's creation, without the pauses. */
  set(atMs: number, run: () => void): void {
    this.#alarm = { atMs, run }
    this.#update(0)
  }

  stop(): void {
    this.#alarm = null
    this.#update(0)
  }

  /** Pauses may overlap. */
  async pausedDuring<T>(work: () => Promise<T>): Promise<T> {
    this.#update(1)
    try {
      return await work()
    } finally {
      this.#update(-1)
    }
  }

  #update(pauseChange: number): void {
    const now = performance.now()
    if (this.#pauses === 0) this.#elapsedMs += now - this.#updatedAt
    this.#updatedAt = now
    this.#pauses += pauseChange
    clearTimeout(this.#timer)
    if (this.#alarm && this.#pauses === 0)
      this.#timer = setTimeout(this.#alarm.run, Math.max(this.#alarm.atMs - this.#elapsedMs, 1000))
  }
}
