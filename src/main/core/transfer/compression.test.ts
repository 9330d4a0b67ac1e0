import { Readable } from 'node:stream'
import { buffer, text } from 'node:stream/consumers'
import { setTimeout as pause } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { compressStream, decompressStream } from './compression.ts'

const { signal } = new AbortController()

/** Yields the chunks and then waits before it ends, like the stream of an encrypted or remote file. */
async function* readSlowly(...chunks: Uint8Array[]) {
  yield* chunks
  await pause(5)
}

test.each([
  { chunks: [] },
  { chunks: ['one frame'] },
  // The input ends before the second chunk is compressed, so Node.js appends an empty zstd frame.
  { chunks: ['two ', 'frames'] },
])('restores $chunks, wherever the file is split', async ({ chunks }) => {
  const file = await buffer(compressStream(Readable.from(chunks.map((each) => Buffer.from(each))), signal))
  for (let at = 1; at <= file.length; at++) {
    const parts = readSlowly(file.subarray(0, at), file.subarray(at))
    expect(await text(decompressStream(parts, signal)), `split at ${at}`).toBe(chunks.join(''))
  }
})
