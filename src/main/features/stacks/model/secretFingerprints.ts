// Detects whether a secret changed since it was deployed. Docker never returns secret values, so Swarmdeck
// stores an encrypted, salted hash for each secret ID.
import { createHmac, randomBytes } from 'node:crypto'

/**
 * Fingerprints by secret ID. The fingerprint of a service's registry credentials is stored under the service
 * ID.
 */
export type SecretFingerprints = Readonly<Record<string, string>>

/** A pipeline's file is stored under the name of its version, because a rotation can delete that version. */
export const toFileKey = (version: string): string => `file:${version}`

/** @param data the base64-encoded value, as it is sent to Docker */
export const createFingerprint = (data: string, salt = randomBytes(16).toString('base64url')): string =>
  `${salt}.${createHmac('sha256', salt).update(data).digest('base64url')}`

/** Returns null if the ID has no fingerprint. */
export function matchesFingerprint(
  fingerprints: SecretFingerprints,
  id: string,
  data: string,
): boolean | null {
  const fingerprint = fingerprints[id]
  return fingerprint === undefined
    ? null
    : createFingerprint(data, fingerprint.slice(0, fingerprint.indexOf('.'))) === fingerprint
}
