// Detects backups that contain no files, tables or keys. The size check alone would miss these if the data
// set was small, because losing it barely changes the backup's size.
import { zstdDecompressSync } from 'node:zlib'
import type { DataKind } from '#shared/storage/backup.ts'
import { BLOCK_BYTES, padded, readNumber, readText } from '../tarHeader.ts'

/** A backup that is larger than this when uncompressed is assumed to contain data and is not inspected. */
export const MAX_INSPECTED_BYTES = 32 * 1024

export class EmptinessCheck {
  readonly #kind: DataKind
  readonly #head: Buffer[] = []

  constructor(kind: DataKind) {
    this.#kind = kind
  }

  /** Yields the compressed stream unchanged and buffers its first bytes for `isEmpty`. */
  async *tap(zstd: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    let bytes = 0
    for await (const chunk of zstd) {
      bytes += chunk.length
      if (bytes <= 2 * MAX_INSPECTED_BYTES) this.#head.push(Buffer.from(chunk))
      yield chunk
    }
  }

  /**
   * Whether the backup contains no data. This check cannot recognize an empty MySQL or MongoDB database,
   * because its dump still contains system data. Only a restore test can detect that.
   */
  isEmpty(plainBytes: number): boolean {
    if (plainBytes === 0) return true
    if (plainBytes > MAX_INSPECTED_BYTES) return false
    const data = zstdDecompressSync(Buffer.concat(this.#head))
    return this.#kind === 'volume' ? hasOnlyFolders(data) : isEmptyDump(this.#kind, data)
  }
}

export function isEmptyDump(kind: DataKind, dump: Buffer): boolean {
  if (kind === 'postgres') return !/^CREATE (?:\w+ )?TABLE /m.test(dump.toString('latin1'))
  // In a Redis dump, each non-empty database starts with 0xFE (SELECTDB), its number, and 0xFB (RESIZEDB).
  return kind === 'redis' && !/\xFE.{1,2}\xFB/s.test(dump.toString('latin1'))
}

function hasOnlyFolders(tar: Buffer): boolean {
  let offset = 0
  while (offset + BLOCK_BYTES <= tar.length) {
    const header = tar.subarray(offset)
    if (header[0] === 0) return true
    // Tar entry type `5` is a folder. Types `x`, `g` and `L` hold only metadata.
    if (!/[5xgL]/.test(readText(header, 'type'))) return false
    offset += BLOCK_BYTES + padded(Math.abs(readNumber(header, 'size')))
  }
  return false
}
