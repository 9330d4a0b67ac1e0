// Retries a request to a node until the node is reachable again.
import { AppError } from '../../../shared/errors.ts'
import type { StepProgress } from '../actions/steps.ts'
import { errorMessage } from '../../../shared/util/errorMessage.ts'
import { pollAttempts } from '../jobs/waitUntil.ts'

const RETRY_DELAY_MS = 1000

/** True for errors worth retrying, such as a lost connection or a Docker daemon that is still starting. */
const isTransient = (error: unknown): boolean =>
  error instanceof AppError &&
  error.code !== 'ssh.hostKeyChanged' &&
  (/^(?:ssh|docker)\./.test(error.code) ||
    [
      'link.lost',
      'timeout',
      'cancelled',
      'connection.notConnected',
      'nodeLink.none',
      'nodeLink.otherMachine',
    ].includes(error.code))

/**
 * Retries `work` after transient errors, so `work` must be idempotent. Other errors are thrown immediately.
 * On timeout, the last error is thrown. If the signal aborts, its reason is thrown.
 */
export async function* retryTransient<T>(
  work: (signal: AbortSignal) => Promise<T>,
  { signal, limitMs }: { readonly signal: AbortSignal; readonly limitMs: number },
): AsyncGenerator<StepProgress, T> {
  let lastReason = ''
  const schedule = { intervalMs: RETRY_DELAY_MS, signal, attemptAfterAbort: true }
  for await (const attempt of pollAttempts(schedule)) {
    try {
      return await work(signal)
    } catch (error) {
      signal.throwIfAborted()
      if (!isTransient(error) || attempt.elapsedMs() > limitMs) throw error
      const reason = errorMessage(error)
      const detail = `Waiting for the node: ${reason}`
      yield lastReason === reason ? { detail } : { detail, log: [detail] }
      lastReason = reason
    }
  }
  throw signal.reason
}
