// Join tokens and unlock keys in texts. Engines and libraries may repeat in an error what they were given: that is taken
// out before it leaves.
import { AppError } from '../../../shared/errors.ts'

const secrets = /SWMTKN-[A-Za-z0-9]+-[A-Za-z0-9-]+|SWMKEY-[0-9]+-[A-Za-z0-9+/]+=*/g

/** The text with every join token and unlock key shortened to its kind. */
export const scrubbed = (text: string): string =>
  text.replaceAll(secrets, (secret) => `${/^SWM(?:TKN|KEY)-\d/.exec(secret)?.[0] ?? secret.slice(0, 6)}-…`)

/** The same error without any secret in its words or details; what caused it, which may hold some, is left behind. */
export function withoutSecrets(error: AppError): AppError
export function withoutSecrets(error: unknown): unknown
export function withoutSecrets(error: unknown): unknown {
  if (!(error instanceof AppError)) {
    return error instanceof Error && scrubbed(error.message) !== error.message
      ? new Error(scrubbed(error.message))
      : error
  }
  return new AppError(error.code, scrubbed(error.message), {
    hint: scrubbed(error.hint),
    ...(error.field === undefined ? {} : { field: error.field }),
    ...(error.details === undefined ? {} : { details: scrubbedRecord(error.details) }),
  })
}

const scrubbedRecord = (record: Readonly<Record<string, unknown>>): Record<string, unknown> =>
  Object.fromEntries(Object.entries(record).map(([key, value]) => [key, scrubbedValue(value)]))

function scrubbedValue(value: unknown): unknown {
  if (typeof value === 'string') return scrubbed(value)
  if (Array.isArray(value)) return value.map(scrubbedValue)
  if (typeof value === 'object' && value !== null) return scrubbedRecord({ ...value })
  return value
}

/** A masked token or key, as shown in an operation, is none. Throws `input.invalid` at the field. */
export function wholeSecret(secret: string, field: 'joinToken' | 'key'): void {
  if (!secret.includes('…')) return
  throw new AppError('input.invalid', 'This is shortened, as it is shown: the whole one is needed.', {
    field,
  })
}
