// Encrypts and decrypts backups in the format of the `age` tool, so users can also read them with `age -d`.
// Encryption runs in a worker thread, because it takes about 10 s of CPU time per gigabyte.
import { once } from 'node:events'
import { join } from 'node:path'
import { ReadableStream } from 'node:stream/web'
import { MessageChannel, Worker } from 'node:worker_threads'
import { raceAgainst } from '../../../../shared/util/raceAgainst.ts'
import { resolveWorkerFile } from '../../../core/platform/resolveWorkerFile.ts'
import { StreamMonitor } from '../../../core/transfer/compression.ts'
import { cryptDemoData, DEMO_PASSPHRASE } from './demoEncryption.ts'
import { deriveKey, type KeyRequest } from './scryptKeys.ts'

type Bytes = AsyncIterable<Uint8Array>

/**
 * Encrypts or decrypts a stream. Errors from the input stream are passed on unchanged.
 * @param toError creates the error for a wrong passphrase or damaged data
 */
export async function* cryptStream(
  direction: 'encrypt' | 'decrypt',
  data: Bytes,
  passphrase: string,
  toError: (cause: unknown) => Error,
  signal: AbortSignal,
): Bytes {
  signal.throwIfAborted()
  if (passphrase === DEMO_PASSPHRASE) {
    yield await cryptDemoData(direction, data, toError)
    return
  }
  const thread = new Worker(resolveWorkerFile('ageWorker', join(import.meta.dirname, 'ageWorker.ts')))
  const exited = once(thread, 'exit').then(() => {
    throw new Error('The backup encryption thread exited.')
  })
  const whileRunning = raceAgainst(exited)
  const stop = (): void => void thread.terminate()
  signal.addEventListener('abort', stop, { once: true })
  const { port1: keys, port2: workerKeys } = new MessageChannel()
  const keyFailures: unknown[] = []
  keys.once('message', (request: KeyRequest) => {
    deriveKey(passphrase, request).then(
      (key) => keys.postMessage(key, []),
      (error: unknown) => {
        keyFailures.push(error)
        stop()
      },
    )
  })
  const monitor = new StreamMonitor()
  const chunks = monitor.tap(data)
  const copyChunks = async function* (): AsyncGenerator<Uint8Array> {
    // If a chunk is a view of a larger buffer, copy it to its own buffer. Sending the view to the worker would
    // copy the whole underlying buffer.
    for await (const chunk of chunks)
      yield chunk.length === chunk.buffer.byteLength ? chunk : new Uint8Array(chunk)
  }
  const copied = copyChunks()
  try {
    const input = ReadableStream.from(copied)
    thread.postMessage({ way: direction, data: input, keys: workerKeys }, [input, workerKeys])
    const response = new Promise<ReadableStream<Uint8Array> | string>((resolve) =>
      thread.once('message', resolve),
    )
    const result = await whileRunning(response)
    if (typeof result === 'string') throw new Error(result)
    const reader = result.getReader()
    for (;;) {
      const { done, value } = await whileRunning(reader.read())
      if (done) return
      yield value
    }
  } catch (error) {
    signal.throwIfAborted()
    // A lack of memory for scrypt does not mean that the backup is damaged.
    if (keyFailures.length > 0) throw keyFailures[0]
    throw monitor.thrown === null ? toError(error) : monitor.thrown.error
  } finally {
    signal.removeEventListener('abort', stop)
    keys.close()
    await thread.terminate()
    // Close the input stream here, because the terminated worker can no longer cancel it.
    copied.return(undefined).catch(() => {})
  }
}
