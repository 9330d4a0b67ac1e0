// Worker that encrypts or decrypts one stream in the age format. encryption.ts starts and terminates it.
// The library's own passphrase support cannot reuse a key or use native scrypt, so this file implements the
// scrypt stanza (https://age-encryption.org/v1) and requests the key from the main thread.
// Electron's `node:crypto` has no ChaCha20-Poly1305.
import { chacha20poly1305 } from '@noble/ciphers/chacha.js'
import { Decrypter, Encrypter, Stanza, type Identity, type Recipient } from 'age-encryption'
import { randomBytes } from 'node:crypto'
import * as web from 'node:stream/web'
import { parentPort, type MessagePort } from 'node:worker_threads'
import type { KeyRequest } from './scryptKeys.ts'

interface CryptRequest {
  readonly way: 'encrypt' | 'decrypt'
  readonly data: ReadableStream<Uint8Array>
  /** Responds to a `KeyRequest` with the key. */
  readonly keys: MessagePort
}

/** The default of the `age` tool. */
const WORK_FACTOR = 18
/** Limits the memory that a damaged or hostile file can request to 1 GiB. */
const MAX_WORK_FACTOR = 20
const SALT_BYTES = 16
const WRAPPED_KEY_BYTES = 32

const port = parentPort
if (port === null) throw new Error('ageWorker must run in a worker thread.')

// Keep this listener attached. Otherwise, the worker would exit before it has processed the whole stream.
port.on('message', (request: CryptRequest) => void handleRequest(request))

async function handleRequest(request: CryptRequest): Promise<void> {
  try {
    const result = web.ReadableStream.from(await crypt(request))
    port?.postMessage(result, [result])
  } catch (error) {
    port?.postMessage(String(error), [])
  }
}

function crypt({ way, data, keys }: CryptRequest): Promise<ReadableStream<Uint8Array>> {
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
