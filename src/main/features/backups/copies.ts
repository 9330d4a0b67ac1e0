// Interfaces to stored backups. `BackupStore` covers all swarms, and `ScopedBackups` is one caller's view of it.
import type { BackupManifest, FileProblem, KeepRule } from '../../../shared/model/backup.ts'

/** The fields that are known before the data is read. If `dataId` is omitted, it is derived from the others. */
export type NewCopy = Pick<
  BackupManifest,
  'kind' | 'cluster' | 'name' | 'service' | 'node' | 'image' | 'volume' | 'mounts' | 'dataId'
>

/** `path` is the path of the manifest at the destination. */
export interface KeptCopy extends BackupManifest {
  readonly destination: string
  readonly path: string
  /** Set by listings. */
  readonly fileProblem?: FileProblem
}

export type CopyRef = Pick<KeptCopy, 'destination' | 'path'>

/** Plain bytes, or a stream that the node already compressed. `bytes` is called after the stream ends and returns the plain size. */
export type BackupData =
  AsyncIterable<Uint8Array> | { readonly zstd: AsyncIterable<Uint8Array>; bytes(): number }

/** Errors from these methods never reveal a destination's bucket, host or credentials. */
interface StoredBackups {
  /** Yields the decrypted, decompressed data. Throws at the end if its size or checksum is wrong. */
  read(copy: CopyRef, signal: AbortSignal): AsyncIterable<Uint8Array>
  /** Reads one manifest. */
  find(copy: CopyRef, signal: AbortSignal): Promise<KeptCopy>
  /** Newest first, including backups whose file is missing or has the wrong size. */
  list(destination: string, signal: AbortSignal): Promise<KeptCopy[]>
  remove(copies: readonly CopyRef[], signal: AbortSignal): Promise<void>
}

export interface BackupStore extends StoredBackups {
  add(
    destination: string,
    copy: NewCopy & { readonly swarmId: string; readonly dataId: string; readonly ruleId?: string },
    data: BackupData,
    signal: AbortSignal,
  ): Promise<KeptCopy>
  /** Newest first. A backup that appears in several of the folders is listed once, under the first of them. */
  listFolders(destination: string, folders: readonly string[], signal: AbortSignal): Promise<KeptCopy[]>
  /** The cached backups of all destinations, newest first. Does not contact any destination. */
  known(): readonly KeptCopy[]
  amend(
    copy: CopyRef,
    change: Pick<BackupManifest, 'tested' | 'empty' | 'sizeAcceptedAt'>,
    signal: AbortSignal,
  ): Promise<void>
}

export interface Copies extends StoredBackups {
  /**
   * Compresses and, if the destination requires it, encrypts the data, then verifies the stored size. Nothing is left behind if `data`
   * throws, the signal fires or the connection breaks. Deletes no backup: call `finishBackup` afterward.
   * Errors: `backup.destinationFull`, `backup.destinationRefused`, `ssh.*`, and any error from `data`.
   */
  add(destination: string, copy: NewCopy, data: BackupData, signal: AbortSignal): Promise<KeptCopy>
  isOwn(copy: KeptCopy): boolean
  /** Like `list`, but only the backups of this swarm. */
  listOwn(destination: string, signal: AbortSignal): Promise<KeptCopy[]>
  /** The backups of the same data at the same destination as last seen, newest first. */
  seriesOf(copy: KeptCopy): KeptCopy[]
  /** The backups that `prune` could delete after a new backup of each data id. */
  wouldDelete(
    destination: string,
    dataIds: readonly string[],
    keep: KeepRule | undefined,
    signal: AbortSignal,
  ): Promise<KeptCopy[]>
  /** Applies retention after `added` was made. @returns the deleted backups */
  prune(added: KeptCopy, keep: KeepRule | undefined, signal: AbortSignal): Promise<KeptCopy[]>
  /** Records how a test or restore went, without any error text. Ignores failures that are not the backup's fault. Never throws. */
  recordLoad(copy: CopyRef, result: { readonly holds: string } | { readonly error: unknown }): Promise<void>
}
