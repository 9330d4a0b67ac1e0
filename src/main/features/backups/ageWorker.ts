// Worker that encrypts or decrypts one stream in the age format. encryption.ts starts and terminates it.
import { Decrypter, Encrypter } from 'age-encryption'
import * as web from 'node:stream/web'
import { parentPort } from 'node:worker_threads'

interface CryptRequest {
  readonly way: 'encrypt' | 'decrypt'
  readonly passphrase: string
  readonly data: ReadableStream<Uint8Array>
}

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

function crypt({ way, passphrase, data }: CryptRequest): Promise<ReadableStream<Uint8Array>> {
  if (way === 'encrypt') {
    const encrypter = new Encrypter()
    encrypter.setPassphrase(passphrase)
    return encrypter.encrypt(data)
  }
  const decrypter = new Decrypter()
  decrypter.addPassphrase(passphrase)
  return decrypter.decrypt(data)
}
