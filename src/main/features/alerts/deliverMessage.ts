// Delivers an alert message to a webhook or a local command.
import { unescape } from 'node:querystring'
import { AppError } from '../../../shared/errors.ts'
import { runProcess, sanitizeShellVariable } from '../../core/platform/processes.ts'
import type { Message } from './alertMessage.ts'

const WEBHOOK_TIMEOUT_MS = 10_000
const MAX_RESPONSE_LENGTH = 300
const MAX_RETRY_AFTER_MS = 3_600_000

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
 * Posts the message to a webhook, and returns the response status and body. The text is sent in two fields:
 * Slack, Mattermost and Rocket.Chat read `text`, while Discord reads `content`.
 * @throws AppError `alert.undelivered`, with any Retry-After delay in `details.waitMs`. The error omits the
 * webhook URL, which is a secret.
 */
export async function callWebhook(address: string, message: Message, fetchUrl = fetch): Promise<string> {
  const { url, host, headers } = splitCredentials(address)
  const text = withoutMentions(message.text)
  let response: Response
  try {
    response = await fetchUrl(url, {
      method: 'POST',
      headers: { ...headers, 'Content-Type': 'application/json' },
      body: JSON.stringify({ ...message, text, content: text }),
      redirect: 'error',
      signal: AbortSignal.timeout(WEBHOOK_TIMEOUT_MS),
    })
  } catch (error) {
    const cause = error instanceof Error && error.cause instanceof Error ? error.cause : error
    const isTimeout = cause instanceof DOMException && cause.name === 'TimeoutError'
    const reason = isTimeout
      ? 'no response within 10 s'
      : cause instanceof Error && !cause.message.includes('://')
        ? cause.message
        : 'no connection'
    throw new AppError('alert.undelivered', `The message could not be delivered to ${host}: ${reason}.`)
  }
  const body = (await response.text().catch(() => '')).trim().slice(0, MAX_RESPONSE_LENGTH)
  const summary = `${response.status}${body === '' ? '' : ` ${body}`}`
  if (response.ok) return summary
  const waitMs = parseRetryAfter(response.headers.get('Retry-After'))
  if (waitMs === null) throw new AppError('alert.undelivered', `${host} rejected the message: ${summary}`)
  throw new AppError(
    'alert.undelivered',
    `${host} is not accepting messages for the next ${Math.ceil(waitMs / 1000)} s: ${summary}`,
    { details: { waitMs }, hint: 'No action is needed. Swarmdeck will retry after that time.' },
  )
}

/** Disables chat mentions such as @everyone, which could appear in a service name or an error message. */
const withoutMentions = (text: string): string =>
  text.replaceAll(/@(?=(?:all|channel|here|everyone)\b)/gi, '@\u200b').replaceAll('<!', '<\u200b!')

/** Retry-After holds either seconds or a date. */
function parseRetryAfter(retryAfter: string | null): number | null {
  if (retryAfter === null) return null
  const seconds = Number(retryAfter)
  const ms = Number.isNaN(seconds) ? Date.parse(retryAfter) - Date.now() : seconds * 1000
  return Number.isNaN(ms) ? null : Math.min(Math.max(ms, 1_000), MAX_RETRY_AFTER_MS)
}

/**
 * Runs the command in a shell and returns its output. The message is passed in environment variables to
 * prevent shell injection.
 * @throws AppError `alert.undelivered` if the command fails or times out
 */
export async function runCommand(command: string, { cluster, state, text, url }: Message): Promise<string> {
  const env = {
    ...process.env,
    ALERT_CLUSTER: sanitizeShellVariable(cluster),
    ALERT_STATE: state,
    ALERT_TEXT: sanitizeShellVariable(text),
    ALERT_URL: sanitizeShellVariable(url ?? ''),
  }
  const { code, stdout, stderr, stopped } = await runProcess(
    { shell: command },
    { env, timeoutMs: 3 * WEBHOOK_TIMEOUT_MS },
  ).catch((cause: unknown) => {
    throw new AppError('alert.undelivered', 'The shell for the command could not be started.', { cause })
  })
  const output = (stdout.trim() || stderr.trim()).slice(0, MAX_RESPONSE_LENGTH)
  if (code === 0 && !stopped) return output === '' ? 'The command succeeded.' : output
  const outcome = stopped ? 'did not finish within 30 s' : `exited with code ${code ?? 'unknown'}`
  throw new AppError('alert.undelivered', `The command ${outcome}${output === '' ? '.' : `: ${output}`}`)
}
