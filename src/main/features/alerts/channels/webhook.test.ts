import { expect, it } from 'vitest'
import { sampleMessage } from '#testing/alerts/sampleMessage.ts'
import { callWebhook } from './webhook.ts'

const message = { ...sampleMessage(['w1 is down']), text: 'w1 is down\nSince noon.' }
const standardBody = { ...message, content: message.text }

/** Fakes fetch, so no request leaves the test. */
async function captureBody(host: string, text = message.text): Promise<unknown> {
  let body: unknown
  await callWebhook(`https://${host}/hook`, { ...message, text }, async (url, init) => {
    body = await new Request(url, init).json()
    return new Response('')
  })
  return body
}

it('sends only the text to Google Chat', async () => {
  expect(await captureBody('chat.googleapis.com')).toEqual({ text: message.text })
})

it.each(['prod-1.uksouth.logic.azure.com:443', 'a.b.environment.api.powerplatform.com'])(
  'adds an Adaptive Card for %s',
  async (host) => {
    const body = ['w1 is down', 'Since noon.'].map((text) => ({ type: 'TextBlock', text }))
    expect(await captureBody(host)).toMatchObject({
      ...standardBody,
      type: 'message',
      attachments: [
        { contentType: 'application/vnd.microsoft.card.adaptive', content: { type: 'AdaptiveCard', body } },
      ],
    })
  },
)

it('sends the standard fields to other hosts', async () => {
  expect(await captureBody('a.logic.azure.com.example')).toEqual(standardBody)
})

// A caret marks each expected zero-width space.
it.each([
  '@^ana a@^everyone <^@^U123> <^@&1> <^#C1> <^!channel> <^users/all>',
  '<^https://a.example|text> [text]^(https://a.example)',
  '[prod] web@sha256 ana@lab.test <none> 1 < 2 https://a.example/#/alerts',
])('disables only mentions and labeled links: %s', async (marked) => {
  const text = marked.replaceAll('^', '\u200b')
  expect(await captureBody('chat.example', marked.replaceAll('^', ''))).toMatchObject({ text, content: text })
})

it('escapes angle brackets for Slack', async () => {
  expect(await captureBody('hooks.slack.com', '<a|b>')).toMatchObject({ text: '&lt;a|b>' })
})

it('stays within Discord’s limit after disabling mentions', async () => {
  expect(await captureBody('chat.example', '@ana '.repeat(400))).toHaveProperty('content.length', 2000)
})
