import { AppError } from '../errors.ts'
import { pause } from './pause.ts'

/**
 * Use this instead of `AbortSignal.timeout`. Node.js marks such a signal and all that are derived from it, and can
 * retain a marked signal forever once it is passed to `AbortSignal.any`. A controller's signal has no mark.
 */
export function abortAfter(timeoutMs: number): AbortSignal {
  const controller = new AbortController()
  // oxlint-disable-next-line no-restricted-properties -- this signal is never combined
  const timeout = AbortSignal.timeout(timeoutMs)
  timeout.addEventListener('abort', () => controller.abort(timeout.reason), { once: true })
  return controller.signal
}

/** Returns a signal that aborts when `signal` does, or after the timeout. */
export function withTimeout(signal: AbortSignal | undefined, timeoutMs: number): AbortSignal {
  const timeout = abortAfter(timeoutMs)
  if (!signal) return timeout
  const deadline = AbortSignal.any([signal, timeout])
  // Without a listener, Node.js checks the sources only on demand, when an expired timeout may have been collected.
  deadline.addEventListener('abort', () => {}, { once: true })
  return deadline
}

/**
 * Runs `work` with a time limit. If `signal` aborts, the error from `work` is thrown unchanged.
 * @param work must honor its signal
 * @param onTimeout returns a fallback or throws. The default throws AppError `timeout`.
 */
export async function runWithTimeout<T, Fallback = never>(
  signal: AbortSignal | undefined,
  timeoutMs: number,
  work: (deadline: AbortSignal) => Promise<T>,
  onTimeout?: (cause: unknown) => Fallback | Promise<Fallback>,
): Promise<T | Fallback> {
  const deadline = withTimeout(signal, timeoutMs)
  try {
    return await work(deadline)
  } catch (cause) {
    if (!deadline.aborted || signal?.aborted === true) throw cause
    if (onTimeout !== undefined) return onTimeout(cause)
    throw new AppError('timeout', `No response within ${timeoutMs / 1000} s.`, { cause })
  }
}

/**
 * Waits for work that cannot be canceled, and leaves no timer behind.
 * @returns undefined if the time runs out or `signal` aborts first
 */
export async function waitAtMost<T>(
  work: Promise<T>,
  timeoutMs: number,
  signal?: AbortSignal,
): Promise<T | undefined> {
  const finished = new AbortController()
  const timeout = pause(timeoutMs, signal ? AbortSignal.any([signal, finished.signal]) : finished.signal)
  try {
    return await Promise.race([work, timeout.then(() => undefined)])
  } finally {
    finished.abort()
  }
}
