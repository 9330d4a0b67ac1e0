import { z } from 'zod'
import type { EndpointOf } from '#shared/state/channelEndpoint.ts'
import { splitTitle, type Message } from '../alertMessage.ts'
import { deliveryError, quoteResponse } from './deliveryError.ts'
import { post } from './post.ts'

/** ntfy treats 4,096 bytes or more as an attachment, and a UTF-16 code unit takes up to 3 bytes. */
export const MAX_NTFY_TEXT_LENGTH = 1_300

const ntfyResponse = z.object({ event: z.string(), error: z.string() }).partial().catch({})

export async function sendToNtfy(
  { server, topic, token }: EndpointOf<'ntfy'>,
  { text, url, state, alerts }: Message,
  fetchUrl: typeof fetch,
): Promise<string> {
  const { title, body } = splitTitle({ text })
  const isCritical = state === 'firing' && alerts.some(({ severity }) => severity === 'critical')
  const headers = {
    // A header holds only ASCII. ntfy decodes this MIME word once, so a name cannot contain another.
    'X-Title': `=?UTF-8?B?${Buffer.from(title).toString('base64')}?=`,
    'X-Priority': isCritical ? 'high' : 'default',
    ...(url !== null && { 'X-Click': new URL(url).href }),
    ...(token !== '' && { Authorization: `Bearer ${token}` }),
  }
  const response = await post(`${server}/${topic}`, { headers, body }, fetchUrl)
  const { event, error = 'not an ntfy response' } = ntfyResponse.parse(
    await response.json().catch(() => null),
  )
  if (response.ok && event === 'message') return 'Sent. Check the ntfy app.'
  const { status } = response
  const problem = `${new URL(server).host} did not accept the message: ${status} ${quoteResponse(error, [token, topic])}`
  // ntfy sends no Retry-After header.
  if (status === 429)
    throw deliveryError(
      problem,
      'The server limits the number of messages. Swarmdeck sends waiting alerts later.',
      'temporary',
    )
  if (status === 401 || status === 403)
    throw deliveryError(
      problem,
      'Edit the channel, and enter an access token that may write to the topic.',
      'permanent',
    )
  throw deliveryError(problem, 'Check the channel’s server and topic, and that ntfy is running there.')
}
