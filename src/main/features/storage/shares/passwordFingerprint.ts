// Compares the passwords of volumes without exposing them.
import { createHmac, randomBytes } from 'node:crypto'
import { extractPasswords } from '#shared/storage/volumeOptions.ts'

/** Each process generates its own random key, so a leaked fingerprint reveals nothing about the password. */
const key = randomBytes(32)

/** @param options a volume's unmasked driver options */
export const passwordFingerprint = (options: Readonly<Record<string, string>>): string =>
  createHmac('sha256', key)
    .update(JSON.stringify(extractPasswords(options)))
    .digest('base64')
