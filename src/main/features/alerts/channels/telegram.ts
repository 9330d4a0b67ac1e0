// Calls Telegram's Bot API. The bot's token is part of each URL.
import { z } from 'zod'
import type { EndpointOf } from '#shared/state/channelEndpoint.ts'
import type { Message } from '../alertMessage.ts'
import { deliveryError, quoteResponse, rateLimitError } from './deliveryError.ts'
import { post } from './post.ts'

const botResponse = z
  .object({
    ok: z.boolean(),
    result: z.unknown(),
    description: z.string(),
    parameters: z.object({ retry_after: z.number(), migrate_to_chat_id: z.number() }).partial(),
  })
  .partial()
  .catch({})

const chatEvent = z.object({
  chat: z.object({ id: z.number(), title: z.string().optional(), first_name: z.string().optional() }),
})
const updates = z.array(
  z.object({ message: chatEvent, channel_post: chatEvent, my_chat_member: chatEvent }).partial(),
)

const TOKEN_HINT = 'The bot token is wrong or was revoked. Get the current token from @BotFather.'
const HINTS: Readonly<Record<number, string>> = {
  400: 'Check the chat ID, and send the bot a message first. A bot cannot start a chat.',
  401: TOKEN_HINT,
  403: 'In Telegram, start or unblock the bot, or add it to the group. In a channel, it must be an administrator.',
  404: TOKEN_HINT,
  409: 'Another program receives this bot’s messages. Enter the chat ID yourself, or create a new bot.',
}

async function callBot(
  token: string,
  method: string,
  input: object,
  fetchUrl: typeof fetch,
): Promise<unknown> {
  const response = await post(
    `https://api.telegram.org/bot${token}/${method}`,
    { headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(input) },
    fetchUrl,
  )
  const body = botResponse.parse(await response.json().catch(() => null))
  if (body.ok === true) return body.result
  // The digits before the colon are the bot's public ID.
  const reason = quoteResponse(body.description ?? `status ${response.status}`, token.split(':').slice(1))
  const { retry_after: waitSeconds, migrate_to_chat_id: newChat } = body.parameters ?? {}
  if (waitSeconds !== undefined) throw rateLimitError('Telegram', waitSeconds * 1000, reason)
  const problem = `Telegram rejected the request: ${reason}`
  const hint =
    newChat === undefined ? HINTS[response.status] : `Edit the channel, and change the chat ID to ${newChat}.`
  throw hint === undefined || body.ok === undefined
    ? deliveryError(problem, 'Telegram may be down, or a proxy may block it. Try again later.')
    : deliveryError(problem, hint, 'permanent')
}

export async function sendToTelegram(
  { token, chat }: EndpointOf<'telegram'>,
  message: Message,
  fetchUrl: typeof fetch,
): Promise<string> {
  // Without `parse_mode`, Telegram interprets no markup, but it still notifies each @name.
  const text = message.text.replaceAll(/(?<!\w)@(?=\w)/g, '@\u200b')
  await callBot(
    token,
    'sendMessage',
    { chat_id: chat, text, link_preview_options: { is_disabled: true } },
    fetchUrl,
  )
  return 'Sent. Check Telegram.'
}

/** Passes no `offset`, so the updates stay available to other programs. */
export async function findTelegramChats(
  token: string,
  fetchUrl: typeof fetch,
): Promise<{ id: string; name: string }[]> {
  const chats = updates
    .parse(await callBot(token, 'getUpdates', {}, fetchUrl))
    .flatMap((update) => (update.message ?? update.channel_post ?? update.my_chat_member)?.chat ?? [])
    .map(({ id, title, first_name }) => ({ id: String(id), name: title ?? first_name ?? String(id) }))
  return [...new Map(chats.map((chat) => [chat.id, chat])).values()]
}
