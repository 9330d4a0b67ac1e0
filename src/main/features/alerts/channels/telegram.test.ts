import { inspect } from 'node:util'
import { expect, it, vi } from 'vitest'
import { BLOCKED_CHAT, fakeTelegram, telegramEndpoint, UPGRADED_GROUP } from '#testing/alerts/fakeTelegram.ts'
import { sampleMessage } from '#testing/alerts/sampleMessage.ts'
import { findTelegramChats, sendToTelegram } from './telegram.ts'

const { token } = telegramEndpoint

it.each(['', 'x'])('sends a long text without markup, mentions or half an emoji (%#)', async (offset) => {
  const { texts, fetch } = fakeTelegram()
  await sendToTelegram(
    telegramEndpoint,
    sampleMessage([`<b>a_b* @admin web@sha256 ${offset}${'🔥'.repeat(5000)}`]),
    fetch,
  )
  expect(texts).toEqual([expect.stringContaining('prod: <b>a_b* @\u200badmin web@sha256')])
})

it.each([
  [{ token: '1:revoked' }, '@BotFather'],
  [{ chat: '7' }, 'send the bot a message'],
  [{ chat: BLOCKED_CHAT }, 'unblock'],
  [{ chat: UPGRADED_GROUP }, 'change the chat ID to -1001234567890'],
])('says what to do about %o', async (change, hint) => {
  await expect(
    sendToTelegram({ ...telegramEndpoint, ...change }, sampleMessage(), fakeTelegram().fetch),
  ).rejects.toMatchObject({
    hint: expect.stringContaining(hint),
  })
})

it('passes on retry_after', async () => {
  vi.spyOn(Date, 'now').mockReturnValue(Date.now())
  const { fetch } = fakeTelegram()
  const send = () => sendToTelegram(telegramEndpoint, sampleMessage(), fetch)
  await send()
  await expect(send()).rejects.toMatchObject({ details: { waitMs: 7000 } })
})

it.each<typeof fetch>([
  () => Promise.reject(new Error(`Cannot POST /bot${token}`)),
  async () => new Response(`<p>The proxy blocked ${token}`),
  async () => Response.json({ ok: false, description: encodeURIComponent(token) }, { status: 400 }),
])('keeps the token out of the error (%#)', async (respond) => {
  const error = await sendToTelegram(telegramEndpoint, sampleMessage(), respond).catch(inspect)
  expect(error).toContain('alert.undelivered')
  expect(error).not.toContain('very-secret')
})

it('finds each chat once', async () => {
  const message = { chat: { id: 42, first_name: 'Ana' } }
  const { fetch } = fakeTelegram([
    { message },
    { message },
    { poll: {} },
    { my_chat_member: { chat: { id: -5, title: 'Ops' } } },
  ])
  expect(await findTelegramChats(token, fetch)).toEqual([
    { id: '42', name: 'Ana' },
    { id: '-5', name: 'Ops' },
  ])
})
