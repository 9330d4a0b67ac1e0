import { delayAbort } from '../platform/delayAbort.ts'

const FINISH_TIMEOUT_MS = 30_000

/**
 * Docker may create an object even if the request is aborted. This function therefore waits up to 30 s for
 * the response after `signal` aborts, so that the caller can identify the object and remove it.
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
