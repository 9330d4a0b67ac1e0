// Retries a request to a node until the node is reachable again.
import type { StepProgress } from '../actions/steps.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { isNodeUnreachable } from '../jobs/retryPolicy.ts'
import { retryWithProgress } from '../jobs/waitUntil.ts'

const RETRY_DELAY_MS = 1000

/**
 * Retries `work` after transient errors, so `work` must be idempotent. Other errors are thrown immediately.
 * On timeout, the last error is thrown. If the signal aborts, its reason is thrown.
 */
export async function* retryTransient<T>(
  work: (signal: AbortSignal) => Promise<T>,
  { signal, limitMs }: { readonly signal: AbortSignal; readonly limitMs: number },
): AsyncGenerator<StepProgress, T> {
  let lastDetail = ''
  try {
    return yield* retryWithProgress<T, StepProgress>(() => work(signal), {
      isRetryable: isNodeUnreachable,
      intervalMs: RETRY_DELAY_MS,
      timeoutMs: limitMs,
      signal,
      attemptAfterAbort: true,
      toProgress(error) {
        const detail = `Waiting for the node: ${errorMessage(error)}`
        const isNew = detail !== lastDetail
        lastDetail = detail
        return isNew ? { detail, log: [detail] } : { detail }
      },
    })
  } catch (error) {
    signal.throwIfAborted()
    throw error
  }
}
