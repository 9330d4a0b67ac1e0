// Worker that encrypts or decrypts one stream in the age format. encryption.ts starts and terminates it.
// The library's own passphrase support cannot reuse a key or use native scrypt, so this file implements the
// scrypt stanza (https://age-encryption.org/v1) and requests the key from the main thread.
// Electron's `node:crypto` has no ChaCha20-Poly1305.
import { chacha20poly1305 } from '@noble/ciphers/chacha.js'
import { Decrypter, Encrypter, Stanza, type Identity, type Recipient } from 'age-encryption'
import { randomBytes } from 'node:crypto'
import { setImmediate } from 'node:timers/promises'
import { parentPort, type MessagePort } from 'node:worker_threads'
import type { KeyRequest } from './scryptKeys.ts'

interface CryptRequest {
  readonly way: 'encrypt' | 'decrypt'
  /** Responds to a `KeyRequest` with the key. */
  readonly keys: MessagePort
}

/**
 * The output since the previous message, or an error. Each message but the last requests one batch of input, or null
 * at its end. This limits the memory, and costs much less than a message for each of the library's 64 kB chunks.
 */
export type CryptOutput = { readonly data: Uint8Array; readonly isLast: boolean } | string

/** The default of the `age` tool. */
const WORK_FACTOR = 18
/** Limits the memory that a damaged or hostile file can request to 1 GiB. */
const MAX_WORK_FACTOR = 20
const SALT_BYTES = 16
const WRAPPED_KEY_BYTES = 32

const port = parentPort
if (port === null) throw new Error('ageWorker must run in a worker thread.')

const output: Uint8Array[] = []

port.once('message', (request: CryptRequest) => {
  handleRequest(request).catch((error: unknown) => port.postMessage(String(error), []))
})
// Without a listener, the worker would exit before it has processed the whole stream.
port.on('message', () => {})

async function handleRequest(request: CryptRequest): Promise<void> {
  const input = new ReadableStream<Uint8Array>({ pull: requestInput }, { highWaterMark: 0 })
  for await (const chunk of await crypt(request, input)) output.push(chunk)
  sendOutput(true)
}

async function requestInput(input: ReadableStreamDefaultController<Uint8Array>): Promise<void> {
  // Let the library finish the previous batch, so that its output does not wait for more input.
  await setImmediate()
  sendOutput(false)
  const batch = await new Promise<Uint8Array | null>((resolve) => port?.once('message', resolve))
  if (batch === null) input.close()
  else input.enqueue(batch)
}

function sendOutput(isLast: boolean): void {
  // `Buffer.concat` may return a part of Node's shared pool, which cannot be transferred.
  const data = Buffer.allocUnsafeSlow(output.reduce((sum, { length }) => sum + length, 0))
  let offset = 0
  for (const chunk of output.splice(0)) {
    data.set(chunk, offset)
    offset += chunk.length
  }
  port?.postMessage({ data, isLast } satisfies CryptOutput, [data.buffer])
}

function crypt({ way, keys }: CryptRequest, data: ReadableStream<Uint8Array>) {
  if (way === 'encrypt') {
    const encrypter = new Encrypter()
    encrypter.addRecipient(createRecipient(keys))
    return encrypter.encrypt(data)
  }
  const decrypter = new Decrypter()
  decrypter.addIdentity(createIdentity(keys))
  return decrypter.decrypt(data)
}

/** The nonce is zero, so a salt must never be used for a second file. */
async function openCipher(keys: MessagePort, request: KeyRequest) {
  const key = new Promise<Uint8Array>((resolve) => keys.once('message', resolve))
  keys.postMessage(request, [])
  return chacha20poly1305(await key, new Uint8Array(12))
}

const toBase64 = (bytes: Buffer): string => bytes.toString('base64').replaceAll('=', '')

const createRecipient = (keys: MessagePort): Recipient => ({
  wrapFileKey: async (fileKey) => {
    const salt = randomBytes(SALT_BYTES)
    const cipher = await openCipher(keys, { salt, workFactor: WORK_FACTOR })
    return [new Stanza(['scrypt', toBase64(salt), String(WORK_FACTOR)], cipher.encrypt(fileKey))]
  },
})

const createIdentity = (keys: MessagePort): Identity => ({
  unwrapFileKey: async (stanzas) => {
    const stanza = stanzas.find(({ args }) => args[0] === 'scrypt')
    if (stanza === undefined) return null
    const [, encodedSalt = '', workFactor = ''] = stanza.args
    const salt = Buffer.from(encodedSalt, 'base64')
    const isValid =
      stanzas.length === 1 &&
      stanza.args.length === 3 &&
      stanza.body.length === WRAPPED_KEY_BYTES &&
      salt.length === SALT_BYTES &&
      toBase64(salt) === encodedSalt &&
      /^[1-9]\d*$/.test(workFactor) &&
      Number(workFactor) <= MAX_WORK_FACTOR
    if (!isValid) throw new Error('invalid scrypt stanza')
    const cipher = await openCipher(keys, { salt, workFactor: Number(workFactor) })
    try {
      return cipher.decrypt(stanza.body)
    } catch {
      // The passphrase is wrong.
      return null
    }
  },
})
