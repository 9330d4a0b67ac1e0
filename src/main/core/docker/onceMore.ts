// Asking again what changes nothing: a kept connection may have been closed by the other side, as after the engine was
// started again, and only the next question on it finds out (RFC 9110, 9.2.2).
import { toAppError } from './toAppError.ts'

/** Asks, and once more where the connection broke under the question. @param ask must change nothing */
export async function onceMore<T>(ask: () => Promise<T>, signal: AbortSignal): Promise<T> {
  try {
    return await ask()
  } catch (error) {
    if (signal.aborted || toAppError(error, 'The engine').code !== 'link.lost') throw error
    return ask()
  }
}
