import { delayAbort } from '../platform/delayAbort.ts'

const FINISH_TIMEOUT_MS = 30_000

/**
 * Waits for the response to a request that creates an object, even if `signal` aborts in the meantime. Docker
 * may create the object despite an abort. With the response, the caller can identify the unwanted object and
 * remove it.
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
