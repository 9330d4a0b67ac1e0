// Redacts join tokens and unlock keys, which Docker and libraries may echo in error messages.
import { AppError } from '#shared/errors.ts'

const secretPattern = /SWMTKN-[A-Za-z0-9]+-[A-Za-z0-9-]+|SWMKEY-[0-9]+-[A-Za-z0-9+/]+=*/g

/** Shortens every join token and unlock key to its prefix. */
export const redactSwarmSecrets = (text: string): string =>
  text.replaceAll(
    secretPattern,
    (secret) => `${/^SWM(?:TKN|KEY)-\d/.exec(secret)?.[0] ?? secret.slice(0, 6)}-…`,
  )

/** Redacts the message, hint and details. Drops the cause, which may also contain secrets. */
export function withoutSecrets(error: AppError): AppError
export function withoutSecrets(error: unknown): unknown
export function withoutSecrets(error: unknown): unknown {
  if (!(error instanceof AppError)) {
    return error instanceof Error && redactSwarmSecrets(error.message) !== error.message
      ? new Error(redactSwarmSecrets(error.message))
      : error
  }
  return new AppError(error.code, redactSwarmSecrets(error.message), {
    hint: redactSwarmSecrets(error.hint),
    ...(error.field === undefined ? {} : { field: error.field }),
    ...(error.details === undefined ? {} : { details: redactRecord(error.details) }),
  })
}

const redactRecord = (record: Readonly<Record<string, unknown>>): Record<string, unknown> =>
  Object.fromEntries(Object.entries(record).map(([key, value]) => [key, redactValue(value)]))

function redactValue(value: unknown): unknown {
  if (typeof value === 'string') return redactSwarmSecrets(value)
  if (Array.isArray(value)) return value.map(redactValue)
  if (typeof value === 'object' && value !== null) return redactRecord({ ...value })
  return value
}

/**
 * Throws AppError `input.invalid` if `secret` is only the prefix of a join token or unlock key. Operation
 * details show these prefixes, so a user may paste one by mistake.
 */
export function assertNotRedacted(secret: string, field: 'joinToken' | 'key'): void {
  if (!secret.includes('…')) return
  throw new AppError('input.invalid', 'This value was shortened for display. Enter the full value.', {
    field,
  })
}
