import { toAppError } from './toAppError.ts'

/**
 * Retries the request once if the connection breaks (RFC 9110, 9.2.2). The server may have closed an idle
 * keep-alive socket, for example when Docker restarted. The client notices only when it reuses the socket.
 * @param request must have no side effects
 */
export async function retryOnce<T>(request: () => Promise<T>, signal: AbortSignal): Promise<T> {
  try {
    return await request()
  } catch (error) {
    if (signal.aborted || toAppError(error, 'The engine').code !== 'link.lost') throw error
    return request()
  }
}
