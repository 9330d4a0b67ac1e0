import { buffer } from 'node:stream/consumers'
import { Encrypter } from 'age-encryption'
import { expect, test } from 'vitest'
import { chunksToStream } from '../chunksToStream.ts'
import { cryptStream } from './encryption.ts'
import { deriveKey } from './scryptKeys.ts'

const { signal } = new AbortController()
const passphrase = 'correct hörse'
const decrypt = async (file: Uint8Array): Promise<string> =>
  String(
    await buffer(
      cryptStream('decrypt', chunksToStream(file), passphrase, (cause) => new Error(String(cause)), signal),
    ),
  )

test('decrypts a file that the age library encrypted, and refuses an excessive work factor', async () => {
  const encrypter = new Encrypter()
  encrypter.setScryptWorkFactor(2)
  encrypter.setPassphrase(passphrase)
  const file = Buffer.from(await encrypter.encrypt('data'))
  expect(await decrypt(file)).toBe('data')
  const expensive = Buffer.from(file.toString('latin1').replace(' 2\n', ' 21\n'), 'latin1')
  await expect(decrypt(expensive)).rejects.toThrow('invalid scrypt stanza')
})

test('derives a key once for the same passphrase, salt and work factor', async () => {
  const request = { salt: new Uint8Array(16), workFactor: 2 }
  const [first, again, ...others] = await Promise.all([
    deriveKey(passphrase, request),
    deriveKey(passphrase, { ...request, salt: Buffer.alloc(16) }),
    deriveKey('wrong horse', request),
    deriveKey(passphrase, { ...request, salt: Buffer.alloc(16, 1) }),
    deriveKey(passphrase, { ...request, workFactor: 3 }),
  ])
  expect(again).toBe(first)
  expect(others).not.toContainEqual(first)
})
