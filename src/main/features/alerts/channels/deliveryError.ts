import { AppError } from '#shared/errors.ts'

export const MAX_RESPONSE_LENGTH = 300
const MAX_RETRY_AFTER_MS = 3_600_000

/**
 * Tells the notifier how to continue:
 * - `temporary`: the server asked to try later. It counts as a failure only if it persists.
 * - `permanent`: retries are rare, because repeated failed logins can lock an account.
 * - `partial`: some recipients have the message, so it is not sent again.
 */
type Rejection = 'temporary' | 'permanent' | 'partial'

export const deliveryError = (message: string, hint: string, rejection?: Rejection): AppError =>
  new AppError('alert.undelivered', message, { hint, ...(rejection && { details: { rejection } }) })

export function rateLimitError(server: string, requestedWaitMs: number, response: string): AppError {
  const waitMs = Math.min(Math.max(requestedWaitMs, 1_000), MAX_RETRY_AFTER_MS)
  return new AppError(
    'alert.undelivered',
    `${server} is not accepting messages for the next ${Math.ceil(waitMs / 1000)} s: ${response}`,
    { details: { waitMs }, hint: 'Swarmdeck sends waiting alerts after that time.' },
  )
}

/** Shortens a server's response for an error, and masks any credentials that it repeats. */
export const quoteResponse = (response: string, credentials: readonly string[]): string =>
  credentials
    .reduce((text, each) => (each === '' ? text : text.replaceAll(each, '…')), response)
    .replaceAll(/\s+/g, ' ')
    .trim()
    .slice(0, MAX_RESPONSE_LENGTH)
