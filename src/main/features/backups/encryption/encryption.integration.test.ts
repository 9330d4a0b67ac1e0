import { createHook } from 'node:async_hooks'
import { randomBytes } from 'node:crypto'
import { buffer } from 'node:stream/consumers'
import { setTimeout as pause } from 'node:timers/promises'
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

async function encrypt(text: string | Uint8Array): Promise<Buffer> {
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

const MIB = 2 ** 20
const cryptWithFixedKey = (
  direction: 'encrypt' | 'decrypt',
  data: AsyncIterable<Uint8Array>,
  stop = signal,
): AsyncIterable<Uint8Array> => {
  vi.spyOn(keys, 'deriveKey').mockResolvedValue(new Uint8Array(32))
  return cryptStream(direction, data, passphrase, (cause) => new Error(String(cause)), stop)
}

async function collect(data: AsyncIterable<Uint8Array>): Promise<Uint8Array[]> {
  const chunks = []
  for await (const chunk of data) chunks.push(chunk)
  return chunks
}

test.each([0, MIB, 3 * MIB + 1])('passes %i bytes between the threads in few batches', async (size) => {
  const data = randomBytes(size)
  const inSmallChunks = async function* (all: Uint8Array) {
    for (let at = 0; at < all.length; at += 32_768) yield all.subarray(at, at + 32_768)
  }
  const encrypted = await collect(cryptWithFixedKey('encrypt', inSmallChunks(data)))
  const file = Buffer.concat(encrypted)
  const decrypted = await collect(cryptWithFixedKey('decrypt', inSmallChunks(file)))
  expect(Buffer.concat(decrypted).equals(data)).toBe(true)
  expect(Math.max(encrypted.length, decrypted.length)).toBeLessThan(10)
  const truncated = cryptWithFixedKey('decrypt', inSmallChunks(file.subarray(0, -1)))
  await expect(buffer(truncated)).rejects.toThrow(/tag/)
})

test('yields the output of a slow stream while it waits for more, and can be canceled there', async () => {
  const stalled = async function* () {
    yield new Uint8Array(100_000)
    await pause(600)
    yield new Uint8Array(100_000)
    await new Promise(() => {})
  }
  const controller = new AbortController()
  const read = async (): Promise<void> => {
    let bytes = 0
    for await (const { length } of cryptWithFixedKey('encrypt', stalled(), controller.signal))
      if ((bytes += length) > 3 * 65_536) controller.abort(new Error('canceled'))
  }
  await expect(read()).rejects.toThrow('canceled')
})

test('reads only a few batches ahead of a slow consumer, and then closes its source', async () => {
  const source = { batches: 0, isClosed: false }
  const endless = async function* () {
    try {
      for (; ; source.batches += 1) yield new Uint8Array(MIB)
    } finally {
      source.isClosed = true
    }
  }
  for await (const _ of cryptWithFixedKey('encrypt', endless())) {
    await pause(500)
    break
  }
  expect(source.batches).toBeLessThan(4)
  await expect.poll(() => source.isClosed).toBe(true)
})

test('does not complete a file whose source fails', async () => {
  const error = new Error('connection lost')
  const failing = async function* () {
    yield new Uint8Array(MIB)
    throw error
  }
  await expect(buffer(cryptWithFixedKey('encrypt', failing()))).rejects.toBe(error)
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
