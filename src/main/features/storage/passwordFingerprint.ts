// Compares the passwords of volumes without exposing them.
import { createHmac, randomBytes } from 'node:crypto'
import { extractPasswords } from '../../../shared/storage/volumeOptions.ts'

/** Random for each process, so that a leaked fingerprint reveals nothing. */
const key = randomBytes(32)

/** @param options a volume's unmasked driver options */
export const passwordFingerprint = (options: Readonly<Record<string, string>>): string =>
  createHmac('sha256', key)
    .update(JSON.stringify(extractPasswords(options)))
    .digest('base64')
