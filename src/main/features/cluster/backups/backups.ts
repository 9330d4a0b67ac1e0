// The archives of Raft state in the data folder: `backups/ID.tar.gz`, and beside each what is known of it.
import type { Backup } from '../../../../shared/model/swarm.ts'

/** Errors: `backup.notFound`, `backup.damaged` where the checksum differs, `store.failed`. */
export interface Backups {
  /** Newest first. */
  list(): Promise<Backup[]>
  get(id: string): Promise<Backup>
  /** Writes an archive as it comes; nothing is left of one that breaks off. */
  add(
    facts: Omit<Backup, 'id' | 'bytes' | 'sha256' | 'path'>,
    bytes: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
  ): Promise<Backup>
  /** The archive's bytes, checked against its checksum before the first one is given. */
  read(id: string, signal: AbortSignal): AsyncIterable<Uint8Array>
  remove(id: string): Promise<void>
}
