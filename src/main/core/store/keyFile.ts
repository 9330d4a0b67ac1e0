// Secrets sealed with a key that the user keeps in a file, for a program without a keychain.
import { createCipheriv, createDecipheriv, createHash, randomBytes } from 'node:crypto'
import type { SecretStore } from '../deps.ts'

/** What is sealed begins with this, then: id of the key, nonce, tag, the encrypted text. */
const mark = Buffer.from('SDK1')
const idBytes = 8
const nonceBytes = 12
const tagBytes = 16
const headBytes = mark.length + idBytes

/** A new key as it stands in its file: 256 random bits. `openssl rand -base64 32` makes one, too. */
export const freshKey = (): string => randomBytes(32).toString('base64')

/** @param text of the key file @throws Error where it holds no key */
export function keyFileSecrets(text: string): SecretStore {
  const key = Buffer.from(text, 'base64')
  if (key.length !== 32 || !/^[\w+/-]{43}=?$/.test(text))
    throw new Error('holds no key: 32 random bytes in base64, as `openssl rand -base64 32` prints them')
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
      if (!bytes.subarray(0, mark.length).equals(mark)) throw new Error('It was not sealed with a key file.')
      if (!bytes.subarray(mark.length, headBytes).equals(id))
        throw new Error('It was sealed with another key file.')
      const tagAt = headBytes + nonceBytes
      const textAt = tagAt + tagBytes
      try {
        const decipher = createDecipheriv('aes-256-gcm', key, bytes.subarray(headBytes, tagAt), {
          authTagLength: tagBytes,
        })
        decipher.setAAD(head).setAuthTag(bytes.subarray(tagAt, textAt))
        return Buffer.concat([decipher.update(bytes.subarray(textAt)), decipher.final()]).toString('utf8')
      } catch (error) {
        throw new Error('It is damaged.', { cause: error })
      }
    },
  }
}
