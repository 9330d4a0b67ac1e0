import { delayAbort } from '../platform/delayAbort.ts'

const FINISH_TIMEOUT_MS = 30_000

/**
 * Lets a create request finish even if `signal` aborts while it is in progress. Aborting the request would
 * not help, because Docker may still create the object. With the response, the caller can remove the unwanted
 * object.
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
