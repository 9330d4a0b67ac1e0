// Converts the value of a new secret or config to bytes, and redacts it from error messages.
import { AppError, assertNever } from '#shared/errors.ts'
import type { ObjectData } from '#shared/actions/secrets.ts'
import type { ObjectKind } from '#shared/model/swarm/secretOrConfig.ts'
import { alphabets, randomText } from '#shared/util/randomText.ts'

export const VALUE_NOT_SAVED =
  'Swarmdeck did not save the value that you entered earlier. Enter the value again.'

/**
 * SwarmKit rejects a value that is exactly at its size limit, so each maximum is one byte less. In older
 * Docker versions, configs have the same limit as secrets.
 */
export const MAX_OBJECT_BYTES: Readonly<Record<ObjectKind, number>> = {
  secret: 500 * 1024 - 1,
  config: 1000 * 1024 - 1,
}

/**
 * Returns the content as bytes, generating a value if requested.
 * Throws AppError `input.invalid` if the content is empty, too large or redacted.
 */
export function toObjectBytes(kind: ObjectKind, data: ObjectData): Buffer {
  const bytes = bytesOf(data)
  if (bytes.length === 0) throw invalidDataError(`A ${kind} cannot be empty.`)
  if (bytes.length > MAX_OBJECT_BYTES[kind]) {
    throw invalidDataError(
      `A ${kind} must be smaller than ${(MAX_OBJECT_BYTES[kind] + 1) / 1024} KiB. This one is ${Math.ceil(bytes.length / 1024)} KiB.`,
    )
  }
  return bytes
}

function bytesOf(data: ObjectData): Buffer {
  switch (data.from) {
    case 'text':
      return Buffer.from(data.text, 'utf8')
    case 'base64':
      return Buffer.from(data.text, 'base64')
    case 'generated': {
      return Buffer.from(randomText(alphabets[data.alphabet], data.length))
    }
    case 'version':
      throw invalidDataError('You can select an existing version only when you rotate a secret or config.')
    case 'hidden':
      throw invalidDataError(VALUE_NOT_SAVED)
    default:
      return assertNever(data)
  }
}

const invalidDataError = (message: string): AppError =>
  new AppError('input.invalid', message, { field: 'data' })

/**
 * Returns a copy of the error with the secret value removed, because Docker may echo its input in an error
 * message. The error's `cause` is dropped for the same reason.
 */
export function redactValue(error: unknown, bytes: Buffer): unknown {
  if (!(error instanceof AppError)) return new AppError('internal', 'Docker returned an unexpected response.')
  const encodings = [
    bytes.toString('utf8'),
    bytes.toString('base64'),
    bytes.toString('base64url'),
    bytes.toString('hex'),
  ]
  // Also redact the JSON-escaped value. Redact each line separately too, in case Docker echoes only part of
  // the value.
  const quoted = JSON.stringify(encodings[0]).slice(1, -1)
  const lines = (encodings[0] ?? '').split(/\r?\n/).filter((line) => line.trim().length >= 4)
  const fragments = [
    ...encodings,
    quoted,
    ...lines,
    ...lines.map((line) => JSON.stringify(line).slice(1, -1)),
  ]
  const scrub = (text: string): string =>
    fragments.filter((part) => part !== '').reduce((result, form) => result.replaceAll(form, '…'), text)
  return new AppError(error.code, scrub(error.message), {
    hint: scrub(error.hint),
    ...(error.field === undefined ? {} : { field: error.field }),
  })
}
