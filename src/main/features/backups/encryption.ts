// Encrypts backups in the age format, so `age -d` can read them. This runs in a worker thread because it takes
// about 10 s of CPU time per gigabyte.
import { once } from 'node:events'
import { join } from 'node:path'
import { ReadableStream } from 'node:stream/web'
import { Worker } from 'node:worker_threads'
import { raceAgainst } from '../../../shared/util/raceAgainst.ts'
import { threadFile } from '../../core/platform/threadFile.ts'
import { Passage } from './packing.ts'

type Bytes = AsyncIterable<Uint8Array>

/**
 * Rethrows errors from `data`.
 * @param toError creates the error for a wrong passphrase or damaged data
 */
export async function* crypted(
  way: 'encrypt' | 'decrypt',
  data: Bytes,
  passphrase: string,
  refused: (cause: unknown) => Error,
  signal: AbortSignal,
): Bytes {
  signal.throwIfAborted()
  const thread = new Worker(threadFile('ageWorker', join(import.meta.dirname, 'ageWorker.ts')))
  const ended = once(thread, 'exit').then(() => {
    throw new Error('The backup encryption thread exited.')
  })
  const whileRunning = raceAgainst(ended)
  const stop = (): void => void thread.terminate()
  signal.addEventListener('abort', stop, { once: true })
  const passage = new Passage()
  const pieces = passage.over(data)
  const own = async function* (): AsyncGenerator<Uint8Array> {
    // Posting a view of a larger buffer would copy the whole buffer.
    for await (const piece of pieces)
      yield piece.length === piece.buffer.byteLength ? piece : new Uint8Array(piece)
  }
  const copied = own()
  try {
    const given = ReadableStream.from(copied)
    thread.postMessage({ way, passphrase, data: given }, [given])
    const answer = new Promise<ReadableStream<Uint8Array> | string>((resolve) =>
      thread.once('message', resolve),
    )
    const result = await whileRunning(answer)
    if (typeof result === 'string') throw new Error(result)
    const reader = result.getReader()
    for (;;) {
      const { done, value } = await whileRunning(reader.read())
      if (done) return
      yield value
    }
  } catch (error) {
    signal.throwIfAborted()
    throw passage.thrown === null ? refused(error) : passage.thrown.error
  } finally {
    signal.removeEventListener('abort', stop)
    await thread.terminate()
    // A terminated worker cannot cancel the stream, so it is closed here.
    copied.return(undefined).catch(() => {})
  }
}
