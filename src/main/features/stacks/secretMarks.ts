// Detects whether a secret changed since it was deployed. Docker never returns a secret's value, but the value
// of an ID is immutable, so a salted digest per ID is enough. The digests are stored encrypted.
import { createHmac, randomBytes } from 'node:crypto'

/** Keyed by secret ID, or by service ID for registry credentials. */
export type SecretMarks = Readonly<Record<string, string>>

/** @param data in base64, as sent to Docker */
export const markOf = (data: string, salt = randomBytes(16).toString('base64url')): string =>
  `${salt}.${createHmac('sha256', salt).update(data).digest('base64url')}`

/** Returns null if the ID has no fingerprint. */
export function isAsMarked(marks: SecretMarks, id: string, data: string): boolean | null {
  const mark = marks[id]
  return mark === undefined ? null : markOf(data, mark.slice(0, mark.indexOf('.'))) === mark
}
