// Encrypts secrets with a key file, for hosts without a keychain.
import { createCipheriv, createDecipheriv, createHash, randomBytes } from 'node:crypto'
import type { SecretStore } from '../deps.ts'

/** The format is this prefix, then the key ID, nonce, authentication tag and ciphertext. */
const mark = Buffer.from('SDK1')
const idBytes = 8
const nonceBytes = 12
const tagBytes = 16
const headBytes = mark.length + idBytes

/** Equivalent to `openssl rand -base64 32`. */
export const freshKey = (): string => randomBytes(32).toString('base64')

/** @param text the contents of the key file @throws Error if it is not a valid key */
export function keyFileSecrets(text: string): SecretStore {
  const key = Buffer.from(text, 'base64')
  if (key.length !== 32 || !/^[\w+/-]{43}=?$/.test(text))
    throw new Error(
      'does not contain a valid key. Generate 32 random bytes in base64 with `openssl rand -base64 32`',
    )
  const id = createHash('sha256').update('swarmdeck key file').update(key).digest().subarray(0, idBytes)
  const head = Buffer.concat([mark, id])
  return {
    persistent: true,
    reason: null,
    sealer: 'keyFile',
    seal: async (secret) => {
      const nonce = randomBytes(nonceBytes)
      const cipher = createCipheriv('aes-256-gcm', key, nonce).setAAD(head)
      const sealed = Buffer.concat([cipher.update(secret, 'utf8'), cipher.final()])
      return Buffer.concat([head, nonce, cipher.getAuthTag(), sealed])
    },
    open: async (sealed) => {
      const bytes = Buffer.from(sealed)
      if (!bytes.subarray(0, mark.length).equals(mark))
        throw new Error('The secret was not encrypted with a key file.')
      if (!bytes.subarray(mark.length, headBytes).equals(id))
        throw new Error('The secret was encrypted with another key file.')
      const tagAt = headBytes + nonceBytes
      const textAt = tagAt + tagBytes
      try {
        const decipher = createDecipheriv('aes-256-gcm', key, bytes.subarray(headBytes, tagAt), {
          authTagLength: tagBytes,
        })
        decipher.setAAD(head).setAuthTag(bytes.subarray(tagAt, textAt))
        return Buffer.concat([decipher.update(bytes.subarray(textAt)), decipher.final()]).toString('utf8')
      } catch (error) {
        throw new Error('The encrypted secret is damaged.', { cause: error })
      }
    },
  }
}
