import { createHook } from 'node:async_hooks'
import { buffer } from 'node:stream/consumers'
import { Encrypter } from 'age-encryption'
import { expect, onTestFinished, test, vi } from 'vitest'
import { chunksToStream } from '../chunksToStream.ts'
import { cryptStream } from './encryption.ts'
import * as keys from './scryptKeys.ts'

const { signal } = new AbortController()
const passphrase = 'correct hörse'
const decrypt = async (file: Uint8Array): Promise<string> =>
  String(
    await buffer(
      cryptStream('decrypt', chunksToStream(file), passphrase, (cause) => new Error(String(cause)), signal),
    ),
  )

async function encrypt(text: string): Promise<Buffer> {
  const encrypter = new Encrypter()
  encrypter.setScryptWorkFactor(2)
  encrypter.setPassphrase(passphrase)
  return Buffer.from(await encrypter.encrypt(text))
}

test('decrypts a file that the age library encrypted, and refuses an excessive work factor', async () => {
  const file = await encrypt('data')
  expect(await decrypt(file)).toBe('data')
  const expensive = Buffer.from(file.toString('latin1').replace(' 2\n', ' 21\n'), 'latin1')
  await expect(decrypt(expensive)).rejects.toThrow('invalid scrypt stanza')
})

test('does not report a file as damaged if scrypt runs out of memory', async () => {
  const error = new Error('memory limit exceeded')
  vi.spyOn(keys, 'deriveKey').mockRejectedValue(error)
  await expect(decrypt(await encrypt('data'))).rejects.toBe(error)
})

test('derives a key once for the same passphrase, salt and work factor', async () => {
  const request = { salt: new Uint8Array(16), workFactor: 2 }
  const [first, again, ...others] = await Promise.all([
    keys.deriveKey(passphrase, request),
    keys.deriveKey(passphrase, { ...request, salt: Buffer.alloc(16) }),
    keys.deriveKey('wrong horse', request),
    keys.deriveKey(passphrase, { ...request, salt: Buffer.alloc(16, 1) }),
    keys.deriveKey(passphrase, { ...request, workFactor: 3 }),
  ])
  expect(again).toBe(first)
  expect(others).not.toContainEqual(first)
})

test('derives one key at a time, and continues after a failure', async () => {
  const running = new Set<number>()
  let maxRunning = 0
  const hook = createHook({
    init: (id, type) => {
      if (type === 'SCRYPTREQUEST') maxRunning = Math.max(maxRunning, running.add(id).size)
    },
    before: (id) => void running.delete(id),
  }).enable()
  onTestFinished(() => void hook.disable())
  const results = await Promise.allSettled(
    [4, -1, 5, 6].map((workFactor) => keys.deriveKey(passphrase, { salt: new Uint8Array(16), workFactor })),
  )
  expect(results.map(({ status }) => status)).toEqual(['fulfilled', 'rejected', 'fulfilled', 'fulfilled'])
  expect(maxRunning).toBe(1)
})
