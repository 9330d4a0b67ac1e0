// Encrypts secrets with a key file, for hosts without a keychain.
import { createCipheriv, createDecipheriv, createHash, randomBytes } from 'node:crypto'
import type { SecretStore } from '../deps.ts'

/** An encrypted secret consists of this prefix, the key ID, the nonce, the auth tag and the ciphertext. */
const MAGIC = Buffer.from('SDK1')
const KEY_ID_BYTES = 8
const NONCE_BYTES = 12
const TAG_BYTES = 16
const HEADER_BYTES = MAGIC.length + KEY_ID_BYTES

/** Equivalent to `openssl rand -base64 32`. */
export const generateKey = (): string => randomBytes(32).toString('base64')

/**
 * @param text the contents of the key file
 * @throws Error if it is not a valid key
 */
export function keyFileSecrets(text: string): SecretStore {
  const key = Buffer.from(text, 'base64')
  if (key.length !== 32 || !/^[\w+/-]{43}=?$/.test(text))
    throw new Error(
      'does not contain a valid key. Generate 32 random bytes in base64 with `openssl rand -base64 32`',
    )
  const id = createHash('sha256').update('swarmdeck key file').update(key).digest().subarray(0, KEY_ID_BYTES)
  const header = Buffer.concat([MAGIC, id])
  return {
    persistent: true,
    reason: null,
    sealer: 'keyFile',
    seal: async (secret) => {
      const nonce = randomBytes(NONCE_BYTES)
      const cipher = createCipheriv('aes-256-gcm', key, nonce).setAAD(header)
      const sealed = Buffer.concat([cipher.update(secret, 'utf8'), cipher.final()])
      return Buffer.concat([header, nonce, cipher.getAuthTag(), sealed])
    },
    open: async (sealed) => {
      const bytes = Buffer.from(sealed)
      if (!bytes.subarray(0, MAGIC.length).equals(MAGIC))
        throw new Error('The secret was not encrypted with a key file.')
      if (!bytes.subarray(MAGIC.length, HEADER_BYTES).equals(id))
        throw new Error('The secret was encrypted with a different key file.')
      const tagOffset = HEADER_BYTES + NONCE_BYTES
      const ciphertextOffset = tagOffset + TAG_BYTES
      try {
        const decipher = createDecipheriv('aes-256-gcm', key, bytes.subarray(HEADER_BYTES, tagOffset), {
          authTagLength: TAG_BYTES,
        })
        decipher.setAAD(header).setAuthTag(bytes.subarray(tagOffset, ciphertextOffset))
        return Buffer.concat([decipher.update(bytes.subarray(ciphertextOffset)), decipher.final()]).toString(
          'utf8',
        )
      } catch (error) {
        throw new Error('The encrypted secret is damaged.', { cause: error })
      }
    },
  }
}
