// Builds the JSON body that a webhook's host accepts.
import { MAX_TEXT_LENGTH, type Message } from '../alertMessage.ts'

const TEAMS_WORKFLOW_HOST = /\.(?:logic\.azure|api\.powerplatform)\.com$/

export function buildWebhookBody(host: string, message: Message): object {
  const text = disableMarkup(message.text)
  // Google Chat rejects unknown fields.
  if (host === 'chat.googleapis.com') return { text }
  const body = {
    ...message,
    // Slack reads anything in angle brackets as a link.
    text: host === 'hooks.slack.com' ? text.replaceAll('<', '&lt;') : text,
    // Discord reads this field. The zero-width spaces count toward its limit.
    content: text.slice(0, MAX_TEXT_LENGTH).toWellFormed(),
  }
  if (!TEAMS_WORKFLOW_HOST.test(host)) return body
  const blocks = text.split(/\n+/).map((line) => ({ type: 'TextBlock', text: line, wrap: true }))
  const content = { type: 'AdaptiveCard', version: '1.2', body: blocks }
  // Custom workflows use the same hosts, and may read the standard fields.
  return {
    ...body,
    type: 'message',
    attachments: [{ contentType: 'application/vnd.microsoft.card.adaptive', content }],
  }
}

/** Breaks mentions and labeled links with a zero-width space, because an error message can contain any text. */
const disableMarkup = (text: string): string =>
  text
    .replaceAll(/(?<![a-z\d])@(?=\w)|@(?=(?:all|channel|here|everyone)\b)/gi, '@\u200b')
    .replaceAll(/<(?=[!@#]|users\/|\w+:)|\](?=\()/g, '$&\u200b')
