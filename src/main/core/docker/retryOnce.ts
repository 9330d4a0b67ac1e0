/**
 * Retries once if the connection breaks. The peer may have closed a keep-alive socket, for example when Docker
 * restarted, and only the next request detects that (RFC 9110, 9.2.2).
 * @param request must have no side effects
 */
import { toAppError } from './toAppError.ts'

export async function retryOnce<T>(request: () => Promise<T>, signal: AbortSignal): Promise<T> {
  try {
    return await request()
  } catch (error) {
    if (signal.aborted || toAppError(error, 'The engine').code !== 'link.lost') throw error
    return request()
  }
}
