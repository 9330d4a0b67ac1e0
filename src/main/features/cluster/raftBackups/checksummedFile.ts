// Writes and reads private files in chunks, with a SHA-256 checksum.
import { createHash } from 'node:crypto'
import { open, type FileHandle } from 'node:fs/promises'
import type { Backup } from '#shared/model/swarm/swarm.ts'

export type Checksum = Pick<Backup, 'bytes' | 'sha256'>
type Bytes = AsyncIterable<Uint8Array> | Iterable<Uint8Array>

/** A multiple of three, so that each chunk can be base64-encoded without padding. */
const CHUNK_BYTES = 192 * 1024

/** Creates a file that only this OS account can read, and syncs it to disk. */
export async function writePrivateFile(path: string, bytes: Bytes, signal: AbortSignal): Promise<Checksum> {
  const file = await open(path, 'wx', 0o600)
  try {
    const written = await computeChecksum(bytes, async (chunk) => {
      signal.throwIfAborted()
      await file.writeFile(chunk)
    })
    await file.sync()
    return written
  } finally {
    await file.close()
  }
}

/** Reads the file from its beginning. Each chunk has its own buffer, so the caller may keep it. */
export async function* readChunks(file: FileHandle, signal: AbortSignal): AsyncGenerator<Uint8Array> {
  for (let position = 0; ;) {
    signal.throwIfAborted()
    const { bytesRead, buffer } = await file.read(Buffer.alloc(CHUNK_BYTES), 0, CHUNK_BYTES, position)
    if (bytesRead === 0) return
    position += bytesRead
    yield buffer.subarray(0, bytesRead)
  }
}

export async function computeChecksum(
  bytes: Bytes,
  onChunk?: (chunk: Uint8Array) => Promise<void>,
): Promise<Checksum> {
  const hash = createHash('sha256')
  let total = 0
  for await (const chunk of bytes) {
    await onChunk?.(chunk)
    hash.update(chunk)
    total += chunk.length
  }
  return { bytes: total, sha256: hash.digest('hex') }
}
