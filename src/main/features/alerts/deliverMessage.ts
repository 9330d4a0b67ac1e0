import type { ChannelEndpoint } from '#shared/state/channelEndpoint.ts'
import { MAX_TEXT_LENGTH, type Message } from './alertMessage.ts'
import { runCommand } from './channels/command.ts'
import { sendEmail } from './channels/email.ts'
import { MAX_NTFY_TEXT_LENGTH, sendToNtfy } from './channels/ntfy.ts'
import { sendToTelegram } from './channels/telegram.ts'
import { callWebhook } from './channels/webhook.ts'

/** The limit of a webhook or command is unknown, so the first attempt may have been too long. */
const RETRY_TEXT_LENGTH = 500

export function getMaxTextLength(kind: ChannelEndpoint['kind'], isRetry: boolean): number {
  if (kind === 'ntfy') return MAX_NTFY_TEXT_LENGTH
  return isRetry && (kind === 'webhook' || kind === 'command') ? RETRY_TEXT_LENGTH : MAX_TEXT_LENGTH
}

/**
 * Returns the result that “Send a test” shows.
 * @throws AppError `alert.undelivered`
 */
export function deliverMessage(
  endpoint: ChannelEndpoint,
  message: Message,
  fetchUrl = fetch,
): Promise<string> {
  if (endpoint.kind === 'email') return sendEmail(endpoint, message)
  if (endpoint.kind === 'ntfy') return sendToNtfy(endpoint, message, fetchUrl)
  if (endpoint.kind === 'telegram') return sendToTelegram(endpoint, message, fetchUrl)
  if (endpoint.kind === 'webhook') return callWebhook(endpoint.target, message, fetchUrl)
  return runCommand(endpoint.target, message)
}
