// Stream helpers for zstd compression, compatible with `zstd -d`. Node runs zlib in its thread pool.
import type { Hash } from 'node:crypto'
import { addAbortSignal, type Transform } from 'node:stream'
import { finished, pipeline } from 'node:stream/promises'
import { constants, createGunzip, createGzip, createZstdCompress, createZstdDecompress } from 'node:zlib'
import { raceAgainst } from '#shared/util/raceAgainst.ts'

type Bytes = AsyncIterable<Uint8Array>

/** Large chunks reduce overhead: SSH delivers only 32 KB at a time, and each zlib call waits for a thread. */
const CHUNK_BYTES = 2 ** 20
/** A slow stream is flushed in smaller chunks, so that progress stays visible. */
const MAX_CHUNK_AGE_MS = 500
/** A zstd frame with a checksum and no content. */
const EMPTY_FRAME = Buffer.from('28b52ffd240001000099e9d851', 'hex')

export const compressStream = (data: Bytes, signal: AbortSignal): Bytes =>
  pipeThrough(
    data,
    createZstdCompress({ chunkSize: CHUNK_BYTES, params: { [constants.ZSTD_c_checksumFlag]: 1 } }),
    signal,
  )

export const decompressStream = (data: Bytes, signal: AbortSignal): Bytes =>
  pipeThrough(withoutEmptyLastFrame(data), createZstdDecompress({ chunkSize: CHUNK_BYTES }), signal)

/**
 * Node.js appends an empty frame if the compressor's input ends while a chunk is still waiting to be compressed.
 * That is valid zstd, but Node's own decompressor can fail on it, so saved backups are read without it.
 */
async function* withoutEmptyLastFrame(data: Bytes): Bytes {
  const size = EMPTY_FRAME.length
  let last: Uint8Array = new Uint8Array()
  for await (const chunk of data) {
    if (chunk.length > size) {
      if (last.length > 0) yield last
      last = chunk
    } else {
      // The empty frame may be split across chunks. Join a short chunk to the previous one, so that the check
      // after the loop sees the whole frame.
      last = Buffer.concat([last, chunk])
    }
  }
  // If the empty frame is the whole file, keep it, because zero bytes are not valid zstd.
  yield last.length > size && EMPTY_FRAME.equals(last.subarray(-size)) ? last.subarray(0, -size) : last
}

export const gzipStream = (data: Bytes, signal: AbortSignal): Bytes =>
  pipeThrough(data, createGzip({ chunkSize: CHUNK_BYTES, level: 1 }), signal)

export const gunzipStream = (data: Bytes, signal: AbortSignal): Bytes =>
  pipeThrough(data, createGunzip({ chunkSize: CHUNK_BYTES }), signal)

/** Yields the zstd stream unchanged and sends a decompressed copy to `onPlain`. Throws if the stream is corrupt. */
export async function* inspectZstdStream(
  zstd: Bytes,
  onPlain: (chunk: Buffer) => void,
  signal: AbortSignal,
): Bytes {
  const unpacker = addAbortSignal(signal, createZstdDecompress({ chunkSize: CHUNK_BYTES })).on(
    'data',
    onPlain,
  )
  // Race each write against the `error` event, because zlib does not call the callback of a failed write.
  const unlessFailed = raceAgainst(new Promise<never>((_, reject) => unpacker.on('error', reject)))
  try {
    let written: Promise<unknown> = Promise.resolve()
    for await (const chunk of zstd) {
      await unlessFailed(written)
      written = new Promise((resolve) => unpacker.write(chunk, resolve))
      yield chunk
    }
    await finished(unpacker.end())
  } catch (error) {
    signal.throwIfAborted()
    throw error
  } finally {
    unpacker.destroy()
  }
}

export async function* batchChunks(data: Bytes): AsyncGenerator<Uint8Array> {
  let chunks: Uint8Array[] = []
  let length = 0
  let since = 0
  for await (const chunk of data) {
    if (length === 0) since = performance.now()
    length += chunk.length
    chunks.push(chunk)
    if (length < CHUNK_BYTES && performance.now() - since < MAX_CHUNK_AGE_MS) continue
    yield chunks.length === 1 ? chunk : Buffer.concat(chunks)
    chunks = []
    length = 0
  }
  if (length > 0) yield Buffer.concat(chunks)
}

async function* pipeThrough(data: Bytes, transform: Transform, signal: AbortSignal): Bytes {
  const piping = pipeline(data, transform, { signal })
  // Safe to ignore: iterating over `transform` below throws the same error.
  piping.catch(() => {})
  try {
    yield* transform
  } catch (error) {
    signal.throwIfAborted()
    throw error
  }
  await piping
}

/** Records the size, hash and error of a stream. */
export class StreamMonitor {
  readonly #hash: Hash | null
  bytes = 0
  /**
   * The error that the source stream threw. It is saved here because a later stage, such as a connection or
   * worker thread, may report a different error.
   */
  thrown: { readonly error: unknown } | null = null

  constructor(hash: Hash | null = null) {
    this.#hash = hash
  }

  async *tap(data: Bytes): AsyncGenerator<Uint8Array> {
    try {
      for await (const chunk of data) {
        this.bytes += chunk.length
        this.#hash?.update(chunk)
        yield chunk
      }
    } catch (error) {
      this.thrown = { error }
      throw error
    }
  }
}
