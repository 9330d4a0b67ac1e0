// A `fetch` that behaves like Telegram's Bot API. The errors follow its server, tdlib/telegram-bot-api.
import { z } from 'zod'

export const telegramEndpoint = {
  kind: 'telegram',
  token: '123456:a-token-that-is-very-secret',
  chat: '42',
} as const
export const BLOCKED_CHAT = '43'
export const UPGRADED_GROUP = '-44'

/** Strict, so that a misspelled option or a `parse_mode` fails. */
const sendMessage = z.strictObject({
  chat_id: z.coerce.string(),
  text: z.string(),
  link_preview_options: z.strictObject({ is_disabled: z.boolean() }).optional(),
})

const fail = (status: number, description: string, parameters?: object) =>
  Response.json({ ok: false, error_code: status, description, parameters }, { status })

export function fakeTelegram(updates: readonly object[] = []) {
  const texts: string[] = []
  let lastSentAt = 0
  const respond: typeof fetch = async (url, init) => {
    const request = new Request(url, init)
    const [, token, method] =
      /^https:\/\/api\.telegram\.org\/bot([^/]+)\/(sendMessage|getUpdates)$/.exec(request.url) ?? []
    if (method === undefined) return fail(404, 'Not Found')
    if (token !== telegramEndpoint.token) return fail(401, 'Unauthorized')
    if (method === 'getUpdates') return Response.json({ ok: true, result: updates })
    const { data } = sendMessage.safeParse(
      request.headers.get('Content-Type') === 'application/json' && (await request.json()),
    )
    if (!data?.text.trim()) return fail(400, 'Bad Request: message text is empty')
    const { chat_id: chat, text } = data
    if (!text.isWellFormed()) return fail(400, 'Bad Request: text must be encoded in UTF-8')
    if (text.length > 4096) return fail(400, 'Bad Request: message is too long')
    if (chat === BLOCKED_CHAT) return fail(403, 'Forbidden: bot was blocked by the user')
    if (chat === UPGRADED_GROUP)
      return fail(400, 'Bad Request: group chat was upgraded to a supergroup chat', {
        migrate_to_chat_id: -1_001_234_567_890,
      })
    if (chat !== telegramEndpoint.chat) return fail(400, 'Bad Request: chat not found')
    if (Date.now() - lastSentAt < 1000)
      return fail(429, 'Too Many Requests: retry after 7', { retry_after: 7 })
    lastSentAt = Date.now()
    return Response.json({ ok: true, result: { message_id: texts.push(text), text } })
  }
  return { texts, fetch: respond }
}
