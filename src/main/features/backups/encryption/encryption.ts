// Encrypts and decrypts backups in the format of the `age` tool, so users can also read them with `age -d`.
// Encryption runs in a worker thread, because it takes about 7 s of CPU time per gigabyte.
import { once } from 'node:events'
import { join } from 'node:path'
import { MessageChannel, Worker } from 'node:worker_threads'
import { raceAgainst } from '#shared/util/raceAgainst.ts'
import { resolveWorkerFile } from '#core/platform/resolveWorkerFile.ts'
import { batchChunks, StreamMonitor } from '#core/transfer/compression.ts'
import type { CryptOutput } from './ageWorker.ts'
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
  const batches = batchChunks(monitor.tap(data))
  // Reading one batch ahead keeps both threads busy. After an error, the worker must never see the end of the input.
  let nextBatch = batches.next().catch(stop)
  const sendInput = async (): Promise<void> => {
    const result = await nextBatch
    if (!result) return
    nextBatch = batches.next().catch(stop)
    // Transfer a copy, because the source may still use its buffer.
    const batch = result.done ? null : new Uint8Array(result.value)
    thread.postMessage(batch, batch === null ? [] : [batch.buffer])
  }
  const outputs = new ReadableStream<CryptOutput>({
    start: (queue) => void thread.on('message', (output: CryptOutput) => queue.enqueue(output)),
  }).getReader()
  try {
    thread.postMessage({ way: direction, keys: workerKeys }, [workerKeys])
    for (;;) {
      const { value: output } = await whileRunning(outputs.read())
      if (typeof output !== 'object') throw new Error(output)
      if (!output.isLast) void sendInput()
      if (output.data.length > 0) yield output.data
      if (output.isLast) return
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
    batches.return(undefined).catch(() => {})
  }
}
