import { unescape } from 'node:querystring'
import { AppError } from '#shared/errors.ts'
import type { Message } from '../alertMessage.ts'
import { MAX_RESPONSE_LENGTH, rateLimitError } from './deliveryError.ts'
import { post } from './post.ts'
import { buildWebhookBody } from './webhookBody.ts'

/**
 * Moves a URL's credentials to a Basic auth header. `fetch` rejects a URL that contains credentials, and its
 * error message would leak the URL.
 */
export function splitCredentials(address: string): {
  url: string
  host: string
  headers: Record<string, string>
} {
  const url = new URL(address)
  const { host, username, password } = url
  if (username === '' && password === '') return { url: address, host, headers: {} }
  url.username = url.password = ''
  const credentials = Buffer.from(unescape(`${username}:${password}`)).toString('base64')
  return { url: url.href, host, headers: { Authorization: `Basic ${credentials}` } }
}

/**
 * Posts the message to a webhook, and returns the response status and body.
 * @throws AppError `alert.undelivered`, with any Retry-After delay in `details.waitMs`. The error omits the
 * webhook URL, which is a secret.
 */
export async function callWebhook(
  address: string,
  message: Message,
  fetchUrl: typeof fetch,
): Promise<string> {
  const { url, host, headers } = splitCredentials(address)
  const response = await post(
    url,
    {
      headers: { ...headers, 'Content-Type': 'application/json' },
      body: JSON.stringify(buildWebhookBody(host, message)),
    },
    fetchUrl,
  )
  const body = (await response.text().catch(() => '')).trim().slice(0, MAX_RESPONSE_LENGTH)
  const summary = `${response.status}${body === '' ? '' : ` ${body}`}`
  if (response.ok) return summary
  const waitMs = parseRetryAfter(response.headers.get('Retry-After'))
  if (waitMs === null) throw new AppError('alert.undelivered', `${host} rejected the message: ${summary}`)
  throw rateLimitError(host, waitMs, summary)
}

/** Retry-After holds either seconds or a date. */
function parseRetryAfter(retryAfter: string | null): number | null {
  if (retryAfter === null) return null
  const seconds = Number(retryAfter)
  const ms = Number.isNaN(seconds) ? Date.parse(retryAfter) - Date.now() : seconds * 1000
  return Number.isNaN(ms) ? null : ms
}
