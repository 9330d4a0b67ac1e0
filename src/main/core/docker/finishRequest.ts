import { delayAbort } from '../platform/delayAbort.ts'

const FINISH_TIMEOUT_MS = 30_000

/**
 * Lets a create request that has already started finish after `signal` aborts. Docker can create the object even
 * if the client disconnects, and the caller needs the response to remove the object again.
 */
export async function finishRequest<T>(
  signal: AbortSignal,
  send: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  if (signal.aborted) return send(signal)
  const limit = delayAbort(signal, FINISH_TIMEOUT_MS)
  try {
    return await send(limit.signal)
  } finally {
    limit.end()
  }
}
