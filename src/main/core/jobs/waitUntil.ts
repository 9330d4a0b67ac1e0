import { pause } from '#shared/util/pause.ts'

interface Schedule {
  /** The delay between the end of an attempt and the start of the next. */
  readonly intervalMs: number
  /**
   * The timeout is checked only between attempts, so a running attempt is never interrupted. A value of 0
   * allows exactly one attempt.
   */
  readonly timeoutMs?: number
  readonly maxAttempts?: number
  /** If the signal aborts, the delay ends early and the signal's reason is thrown. */
  readonly signal?: AbortSignal
  /**
   * If true, one more attempt is made after the signal aborts. This lets the attempt fail with its own error,
   * such as `cancelled`, instead of the signal's reason.
   */
  readonly attemptAfterAbort?: boolean
}

interface WaitOptions<T> extends Schedule {
  readonly read: (attempt: number) => T | Promise<T>
  readonly isDone: (value: T) => boolean
  /** Called before each delay, to report progress. */
  readonly onWait?: (value: T, attempt: number) => void
  /**
   * Creates the error to throw if the time or the attempts run out. If omitted, the last value is returned
   * instead.
   */
  readonly timeoutError?: (value: T) => Error
}

/**
 * Calls `read` immediately, then repeatedly until `isDone` accepts its result. Rejects if a callback throws.
 */
export async function waitUntil<T>(options: WaitOptions<T>): Promise<T> {
  const { timeoutMs = Infinity, maxAttempts = Infinity, signal = new AbortController().signal } = options
  const deadline = Date.now() + timeoutMs
  for (let attempt = 1; ; attempt += 1) {
    const wasAborted = signal.aborted
    const value = await options.read(attempt)
    if (options.isDone(value)) return value
    if (timeoutMs === 0 || Date.now() > deadline || attempt >= maxAttempts) {
      if (options.timeoutError === undefined) return value
      throw options.timeoutError(value)
    }
    options.onWait?.(value, attempt)
    await pause(options.intervalMs, signal)
    if (wasAborted || options.attemptAfterAbort !== true) signal.throwIfAborted()
  }
}

interface RetryOptions extends Omit<Schedule, 'intervalMs'> {
  /** The delay between attempts, or a function that returns the delay after a given attempt. */
  readonly intervalMs: number | ((attempt: number) => number)
  /** For connection and swarm errors, use a function from `retryPolicy.ts`. */
  readonly isRetryable: (error: unknown) => boolean
}

/**
 * Retries `work` until it succeeds. An error that is not retryable is rethrown immediately. When a retry
 * limit is reached, the last error is rethrown.
 */
export async function retry<T>(work: () => Promise<T>, options: RetryOptions): Promise<T> {
  const attempts = retryWithProgress(work, { ...options, toProgress: () => null })
  for (;;) {
    const next = await attempts.next()
    if (next.done === true) return next.value
  }
}

/** Like `retry`, but yields the progress of `work`, and the result of `toProgress` before each delay. */
export async function* retryWithProgress<T, Progress>(
  work: (attempt: number) => Promise<T> | AsyncGenerator<Progress, T>,
  options: RetryOptions & { readonly toProgress: (error: unknown) => Progress },
): AsyncGenerator<Progress, T> {
  const { intervalMs, timeoutMs = Infinity, maxAttempts, signal = new AbortController().signal } = options
  const { attemptAfterAbort = false } = options
  // The first attempt is always made, even if the signal has already aborted.
  for await (const attempt of pollAttempts({ intervalMs, signal, attemptAfterAbort: true })) {
    if (attempt.number > 1 && !attemptAfterAbort) signal.throwIfAborted()
    try {
      const running = work(attempt.number)
      return Symbol.asyncIterator in running ? yield* running : await running
    } catch (error) {
      if ((attemptAfterAbort && signal.aborted) || !options.isRetryable(error)) throw error
      if (timeoutMs === 0 || attempt.elapsedMs() > timeoutMs || attempt.number === maxAttempts) throw error
      yield options.toProgress(error)
    }
  }
  throw signal.reason
}

interface AttemptOptions extends Pick<RetryOptions, 'intervalMs' | 'attemptAfterAbort'> {
  readonly signal: AbortSignal
  /** The time from which `elapsedMs` counts. The default is the time of the call. */
  readonly startedAt?: number
}

/**
 * Yields once per polling attempt. Use it instead of `waitUntil` if the polling loop has to yield progress.
 * The first attempt starts immediately. The loop body enforces its own timeout by checking `elapsedMs`.
 * If the signal aborts, the loop ends without an error.
 */
export async function* pollAttempts({
  intervalMs,
  signal,
  attemptAfterAbort = false,
  startedAt = Date.now(),
}: AttemptOptions): AsyncGenerator<{ readonly number: number; elapsedMs(): number }, void> {
  const elapsedMs = (): number => Date.now() - startedAt
  let number = 1
  for (; !signal.aborted; number += 1) {
    yield { number, elapsedMs }
    await pause(typeof intervalMs === 'number' ? intervalMs : intervalMs(number), signal)
  }
  if (attemptAfterAbort) yield { number, elapsedMs }
}
