// The store for Raft backups, which live in `backups/` in the data folder.
import type { Backup } from '#shared/model/swarm/swarm.ts'

/** Methods throw AppError `backup.notFound`, `backup.damaged` on a checksum mismatch, or `store.failed`. */
export interface Backups {
  /** Newest first. */
  list(): Promise<Backup[]>
  get(id: string): Promise<Backup>
  /** Streams an archive to disk. Leaves no files behind on failure. */
  add(
    facts: Omit<Backup, 'id' | 'bytes' | 'sha256' | 'path'>,
    bytes: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
  ): Promise<Backup>
  /** Verifies the checksum before yielding any bytes. */
  read(id: string, signal: AbortSignal): AsyncIterable<Uint8Array>
  remove(id: string): Promise<void>
}
