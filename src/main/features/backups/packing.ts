// Stream helpers for zstd compression, compatible with `zstd -d`. Node runs zlib in its thread pool.
import type { Hash } from 'node:crypto'
import { addAbortSignal, type Transform } from 'node:stream'
import { finished, pipeline } from 'node:stream/promises'
import { constants, createGunzip, createZstdCompress, createZstdDecompress } from 'node:zlib'
import { raceAgainst } from '../../../shared/util/raceAgainst.ts'

type Bytes = AsyncIterable<Uint8Array>

/** SSH delivers 32 KB at a time, and zlib waits for a thread for each chunk. */
const PIECE_BYTES = 2 ** 20
/** A slow stream is flushed in smaller chunks, so that progress stays visible. */
const MAX_PIECE_AGE_MS = 500

export const compressed = (data: Bytes, signal: AbortSignal): Bytes =>
  through(
    data,
    createZstdCompress({ chunkSize: PIECE_BYTES, params: { [constants.ZSTD_c_checksumFlag]: 1 } }),
    signal,
  )

export const decompressed = (data: Bytes, signal: AbortSignal): Bytes =>
  through(data, createZstdDecompress({ chunkSize: PIECE_BYTES }), signal)

export const gunzipped = (data: Bytes, signal: AbortSignal): Bytes =>
  through(data, createGunzip({ chunkSize: PIECE_BYTES }), signal)

/** Passes a zstd stream on unchanged while it unpacks a copy for `onPlain`. Throws if the stream is corrupt. */
export async function* inspected(zstd: Bytes, onPlain: (piece: Buffer) => void, signal: AbortSignal): Bytes {
  const unpacker = addAbortSignal(signal, createZstdDecompress({ chunkSize: PIECE_BYTES })).on(
    'data',
    onPlain,
  )
  // zlib never calls back for a write that fails.
  const unlessFailed = raceAgainst(new Promise<never>((_, reject) => unpacker.on('error', reject)))
  try {
    let written: Promise<unknown> = Promise.resolve()
    for await (const piece of zstd) {
      await unlessFailed(written)
      written = new Promise((resolve) => unpacker.write(piece, resolve))
      yield piece
    }
    await finished(unpacker.end())
  } catch (error) {
    signal.throwIfAborted()
    throw error
  } finally {
    unpacker.destroy()
  }
}

export async function* inLargePieces(data: Bytes): AsyncGenerator<Uint8Array> {
  let pieces: Uint8Array[] = []
  let length = 0
  let since = 0
  for await (const piece of data) {
    if (length === 0) since = performance.now()
    length += piece.length
    pieces.push(piece)
    if (length < PIECE_BYTES && performance.now() - since < MAX_PIECE_AGE_MS) continue
    yield pieces.length === 1 ? piece : Buffer.concat(pieces)
    pieces = []
    length = 0
  }
  if (length > 0) yield Buffer.concat(pieces)
}

async function* through(data: Bytes, transform: Transform, signal: AbortSignal): Bytes {
  const fed = pipeline(data, transform, { signal })
  // The reader gets the error from the transform.
  fed.catch(() => {})
  try {
    yield* transform
  } catch (error) {
    signal.throwIfAborted()
    throw error
  }
  await fed
}

/** Records the size, hash and error of a stream. */
export class Passage {
  readonly #hash: Hash | null
  bytes = 0
  /** The source's original error. A connection or worker thread downstream may replace it with another. */
  thrown: { readonly error: unknown } | null = null

  constructor(hash: Hash | null = null) {
    this.#hash = hash
  }

  async *over(data: Bytes): AsyncGenerator<Uint8Array> {
    try {
      for await (const piece of data) {
        this.bytes += piece.length
        this.#hash?.update(piece)
        yield piece
      }
    } catch (error) {
      this.thrown = { error }
      throw error
    }
  }
}
