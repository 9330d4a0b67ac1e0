// Encrypts copies by the age format, as `age -d` reads them: in a thread of its own, since it costs some 10 s of CPU a gigabyte.
import { once } from 'node:events'
import { join } from 'node:path'
import { ReadableStream } from 'node:stream/web'
import { Worker } from 'node:worker_threads'
import { raceAgainst } from '../../../shared/util/raceAgainst.ts'
import { threadFile } from '../../core/platform/threadFile.ts'
import { Passage } from './packing.ts'

type Bytes = AsyncIterable<Uint8Array>

/**
 * Throws what `data` throws. @param refused makes the error for data that this passphrase does not open, or that is damaged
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
    throw new Error('The thread that encrypts backups has ended.')
  })
  const whileRunning = raceAgainst(ended)
  const stop = (): void => void thread.terminate()
  signal.addEventListener('abort', stop, { once: true })
  const passage = new Passage()
  const pieces = passage.over(data)
  const own = async function* (): AsyncGenerator<Uint8Array> {
    // A piece of a larger buffer would take all of that along.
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
    // The thread no longer says that it wants no more.
    copied.return(undefined).catch(() => {})
  }
}
