// Whether a secret's file is still the one that it was deployed with. No engine gives a value back, but no id ever gets another
// value: so a salted digest of what the engine took for an id answers that. It is sealed as passwords are, never written openly.
import { createHmac, randomBytes } from 'node:crypto'

/** By the secret's id; by a service's, of the registry login that it was sent with. */
export type SecretMarks = Readonly<Record<string, string>>

/** @param data as it is sent, in base64 */
export const markOf = (data: string, salt = randomBytes(16).toString('base64url')): string =>
  `${salt}.${createHmac('sha256', salt).update(data).digest('base64url')}`

/** Null where nothing is known of that id. */
export function isAsMarked(marks: SecretMarks, id: string, data: string): boolean | null {
  const mark = marks[id]
  return mark === undefined ? null : markOf(data, mark.slice(0, mark.indexOf('.'))) === mark
}
