// Writes and reads private files in chunks, with a SHA-256 checksum.
import { createHash } from 'node:crypto'
import { open, type FileHandle } from 'node:fs/promises'
import type { Backup } from '../../../../shared/model/swarm.ts'

export type Sum = Pick<Backup, 'bytes' | 'sha256'>
type Bytes = AsyncIterable<Uint8Array> | Iterable<Uint8Array>

/** A multiple of three, so that each chunk can be base64-encoded without padding. */
const pieceBytes = 192 * 1024

/** Creates a file that only this OS account can read, and syncs it to disk. */
export async function write(path: string, bytes: Bytes, signal: AbortSignal): Promise<Sum> {
  const file = await open(path, 'wx', 0o600)
  try {
    const written = await sumOf(bytes, async (piece) => {
      signal.throwIfAborted()
      await file.writeFile(piece)
    })
    await file.sync()
    return written
  } finally {
    await file.close()
  }
}

/** Always starts at the beginning of the file. Buffers are not reused. */
export async function* pieces(file: FileHandle, signal: AbortSignal): AsyncGenerator<Uint8Array> {
  for (let position = 0; ;) {
    signal.throwIfAborted()
    const { bytesRead, buffer } = await file.read(Buffer.alloc(pieceBytes), 0, pieceBytes, position)
    if (bytesRead === 0) return
    position += bytesRead
    yield buffer.subarray(0, bytesRead)
  }
}

export async function sumOf(bytes: Bytes, take?: (piece: Uint8Array) => Promise<void>): Promise<Sum> {
  const hash = createHash('sha256')
  let total = 0
  for await (const piece of bytes) {
    await take?.(piece)
    hash.update(piece)
    total += piece.length
  }
  return { bytes: total, sha256: hash.digest('hex') }
}
