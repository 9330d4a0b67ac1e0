import { delayAbort } from '../platform/delayAbort.ts'

const FINISH_TIMEOUT_MS = 30_000

/**
 * Lets a create request finish even if `signal` aborts while the request is in progress. Docker may create
 * the object even if the request is aborted. Waiting for the response lets the caller identify the unwanted
 * object and remove it.
 */
export async function finishRequest<T>(
  signal: AbortSignal,
  send: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  if (signal.aborted) return send(signal)
  const delayedAbort = delayAbort(signal, FINISH_TIMEOUT_MS)
  try {
    return await send(delayedAbort.signal)
  } finally {
    delayedAbort.end()
  }
}
