// What a new secret or config is to hold, as bytes, and keeping it out of whatever is said about it.
import { randomInt } from 'node:crypto'
import { AppError, assertNever } from '../../../shared/errors.ts'
import type { ObjectData } from '../../../shared/actions/secrets.ts'
import type { ObjectKind } from '../../../shared/model/swarmObject.ts'

/** What swarmkit takes, less one byte; older engines take no more of a config than of a secret. */
export const mostBytes: Readonly<Record<ObjectKind, number>> = {
  secret: 500 * 1024 - 1,
  config: 1000 * 1024 - 1,
}

const letters = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789'
const alphabets = {
  letters,
  hex: '0123456789abcdef',
  // Without what shells, connection strings and YAML give a meaning of their own.
  printable: `${letters}-_.~!*+=,^%`,
}

/** Makes what is generated. Errors: `input.invalid` at `data` for nothing, too much, or a value that was taken out. */
export function objectBytes(kind: ObjectKind, data: ObjectData): Buffer {
  const bytes = bytesOf(data)
  if (bytes.length === 0) throw unfit(`A ${kind} cannot be empty.`)
  if (bytes.length > mostBytes[kind]) {
    throw unfit(
      `A ${kind} holds less than ${(mostBytes[kind] + 1) / 1024} KiB; this is ${Math.ceil(bytes.length / 1024)} KiB.`,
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
      const alphabet = alphabets[data.alphabet]
      return Buffer.from(
        Array.from({ length: data.length }, () => alphabet[randomInt(alphabet.length)]).join(''),
      )
    }
    case 'version':
      throw unfit('A version that is there already can only be given for a rotation.')
    case 'hidden':
      throw unfit('The value was taken out of what was written down; enter it again.')
    default:
      return assertNever(data)
  }
}

const unfit = (message: string): AppError => new AppError('input.invalid', message, { field: 'data' })

/** An engine may repeat in an error what it was given: the same error without the value, its cause left behind. */
export function withoutValue(error: unknown, bytes: Buffer): unknown {
  if (!(error instanceof AppError))
    return new AppError('internal', 'The engine gave an answer that is not understood.')
  const forms = [
    bytes.toString('utf8'),
    bytes.toString('base64'),
    bytes.toString('base64url'),
    bytes.toString('hex'),
  ]
  // As JSON writes it, and line by line, where it is repeated in parts.
  const quoted = JSON.stringify(forms[0]).slice(1, -1)
  const lines = (forms[0] ?? '').split(/\r?\n/).filter((line) => line.trim().length >= 4)
  const parts = [...forms, quoted, ...lines, ...lines.map((line) => JSON.stringify(line).slice(1, -1))]
  const scrub = (text: string): string =>
    parts.filter((part) => part !== '').reduce((so, form) => so.replaceAll(form, '…'), text)
  return new AppError(error.code, scrub(error.message), {
    hint: scrub(error.hint),
    ...(error.field === undefined ? {} : { field: error.field }),
  })
}
