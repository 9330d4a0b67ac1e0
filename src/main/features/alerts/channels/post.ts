import { deliveryError } from './deliveryError.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'

const TIMEOUT_MS = 10_000

/**
 * Follows no redirects, because they would take credentials to another server.
 * @throws AppError `alert.undelivered` if there is no response. The error omits the URL, which is a secret.
 */
export async function post(
  url: string,
  request: Pick<RequestInit, 'headers' | 'body'>,
  fetchUrl: typeof fetch,
): Promise<Response> {
  try {
    return await fetchUrl(url, {
      ...request,
      method: 'POST',
      redirect: 'error',
      signal: abortAfter(TIMEOUT_MS),
    })
  } catch (error) {
    const cause = error instanceof Error && error.cause instanceof Error ? error.cause : error
    const isTimeout = cause instanceof DOMException && cause.name === 'TimeoutError'
    const reason = isTimeout
      ? 'no response within 10 s'
      : cause instanceof Error && /^[^/]+$/.test(cause.message)
        ? cause.message
        : 'no connection'
    throw deliveryError(
      `The message could not be delivered to ${new URL(url).host}: ${reason}.`,
      'Check the channel’s settings and the network connection, then try again.',
    )
  }
}
