// Interfaces for accessing stored backups. `BackupStore` covers all swarms. `ScopedBackups` covers only the
// backups that one caller may access.
import type { BackupManifest, FileProblem, RetentionPolicy } from '#shared/storage/backup.ts'
import type { BackupStorage } from './storage/storage.ts'
import type { Repository, Snapshot } from './restic/repository.ts'

/**
 * The manifest fields that are known before the data is read. If `dataId` is omitted, it is derived from the
 * other fields.
 */
export type NewBackup = Pick<
  BackupManifest,
  | 'kind'
  | 'cluster'
  | 'name'
  | 'service'
  | 'node'
  | 'image'
  | 'volume'
  | 'mounts'
  | 'dataId'
  | 'hostPath'
  | 'cache'
  | 'configOptions'
  | 'baseImage'
  | 'onlyDatabase'
>

/** `path` is the path of the manifest at the destination. */
export interface StoredBackup extends BackupManifest {
  readonly destination: string
  readonly path: string
  /** Set if the backup's data file was missing or truncated when the destination was listed. */
  readonly fileProblem?: FileProblem
}

export type BackupRef = Pick<StoredBackup, 'destination' | 'path'>
type RepositoryRef = Pick<Repository, 'destination' | 'path'>

/**
 * The data to back up. It is either an uncompressed stream or a stream that the node compressed with zstd.
 * After a zstd stream ends, `bytes()` returns its uncompressed size.
 */
export type StreamedData =
  | AsyncIterable<Uint8Array>
  | { readonly zstd: AsyncIterable<Uint8Array>; bytes(): number }

/** An incremental backup, which a node writes into `repository` when `createSnapshot` is called. */
export interface SnapshotData {
  readonly repository: Repository
  createSnapshot(): Promise<Snapshot>
}

export type BackupData = (StreamedData | SnapshotData) & {
  /** Called after the data has been read. */
  readonly isInconsistent?: () => boolean
}

export type IdentifiedBackup = NewBackup & {
  readonly swarmId: string
  readonly dataId: string
  readonly ruleId?: string
  readonly withoutData?: boolean
}

export interface Deletion {
  readonly deleted: readonly StoredBackup[]
  /** Explains why space was not freed. A later deletion tries again, so that is not an error. */
  readonly notes: readonly string[]
}

/** Runs `restic prune` on a node of one swarm, preferably on `node`. */
export interface Pruner {
  readonly swarmId: string | undefined
  prune(repository: Repository, node: string, signal: AbortSignal): Promise<void>
}

/** Errors from these methods never reveal a destination's bucket, host or credentials. */
interface BackupAccess {
  /** Yields the decrypted, decompressed data of a full backup. Throws at the end if its size or checksum is wrong. */
  read(backup: BackupRef, signal: AbortSignal): AsyncIterable<Uint8Array>
  /** Reads one manifest. */
  find(backup: BackupRef, signal: AbortSignal): Promise<StoredBackup>
  /** Lists the backups, newest first. Includes backups whose data file is missing or has the wrong size. */
  list(destination: string, signal: AbortSignal): Promise<StoredBackup[]>
  isIncremental(destination: string): boolean
  /** Gives access to any repository, so `path` must not come from a caller. */
  readonly openRepository: (destination: string, path: string, signal: AbortSignal) => Promise<Repository>
  /** Throws AppError `backup.destinationRefused` if the saved passphrase does not open the incremental backup. */
  openRepositoryOf(backup: BackupRef, signal: AbortSignal): Promise<Repository>
}

export interface BackupStore extends BackupAccess {
  readonly open: (destination: string, signal: AbortSignal) => Promise<BackupStorage>
  /** Throws AppError `backup.destinationRefused` if no passphrase is stored. */
  readonly passphraseOf: (destination: string) => string
  add(
    destination: string,
    backup: IdentifiedBackup,
    data: BackupData,
    signal: AbortSignal,
  ): Promise<StoredBackup>
  /** Deletes backups and frees their space, and any space that earlier deletions left in use. */
  remove(
    destination: string,
    paths: readonly string[],
    pruner: Pruner,
    signal: AbortSignal,
  ): Promise<Deletion>
  /** Marks the repository's backups as damaged. If it has none, a later deletion in the swarm removes it. */
  recordDamage(repository: RepositoryRef, swarmId: string | undefined, signal: AbortSignal): Promise<void>
  /** Returns the path of the repository that the next incremental backup of this data continues. */
  chooseRepository(destination: string, backup: IdentifiedBackup, signal: AbortSignal): Promise<string>
  /** Newest first. A backup found in several folders is listed only under the first folder. */
  listFolders(destination: string, folders: readonly string[], signal: AbortSignal): Promise<StoredBackup[]>
  /** The cached backups of all destinations, newest first. Does not contact any destination. */
  listCached(): readonly StoredBackup[]
  readonly updateManifest: (
    backup: BackupRef,
    change: Pick<BackupManifest, 'tested' | 'empty' | 'sizeAcceptedAt'>,
    signal: AbortSignal,
  ) => Promise<BackupManifest>
}

export interface ScopedBackups extends BackupAccess {
  /**
   * Stores the data compressed, and encrypted if the destination requires it. A failed or canceled write
   * leaves no files behind. Call `testAndPruneBackups` afterward to delete old backups.
   * @throws AppError `backup.destinationFull`, `backup.destinationRefused` or `ssh.*`, or any error from
   * `data`
   */
  add(destination: string, backup: NewBackup, data: BackupData, signal: AbortSignal): Promise<StoredBackup>
  chooseRepository(destination: string, backup: NewBackup, signal: AbortSignal): Promise<string>
  isOwn(backup: Pick<StoredBackup, 'cluster' | 'swarmId'>): boolean
  /** Lists only the backups that belong to this swarm. */
  listOwn(destination: string, signal: AbortSignal): Promise<StoredBackup[]>
  /** Returns the cached backups that the calling rule has made since an ISO time, newest first. */
  listWrittenSince(destination: string, since: string): StoredBackup[]
  /** Returns the cached backups that have the same source and destination as `backup`, newest first. */
  seriesOf(backup: StoredBackup): StoredBackup[]
  /**
   * Predicts which backups `prune` could delete once each data source in `dataIds` has been backed up again.
   * @param expiredDefinitions the paths of the cluster definitions that the same run would delete
   */
  wouldDelete(
    destination: string,
    dataIds: readonly string[],
    keep: RetentionPolicy | undefined,
    signal: AbortSignal,
    expiredDefinitions?: readonly string[],
  ): Promise<StoredBackup[]>
  /**
   * Applies the retention policy after the new backup `added` has been stored. Keeps the backups that a
   * cluster definition refers to.
   */
  prune(added: StoredBackup, keep: RetentionPolicy | undefined, signal: AbortSignal): Promise<Deletion>
  /** Deletes backups and frees their space. */
  remove(destination: string, paths: readonly string[], signal: AbortSignal): Promise<Deletion>
  /** Marks all backups in the repository as damaged, which raises an alert. */
  recordDamage(repository: RepositoryRef, signal: AbortSignal): Promise<void>
  /**
   * Records the result of a restore or restore test in the manifest, without the error text. Ignores failures
   * that the backup did not cause, such as a full disk. Damage also marks the other backups in the same
   * repository. Never throws.
   */
  recordLoad(
    backup: BackupRef,
    result: { readonly holds: string } | { readonly error: unknown },
  ): Promise<void>
}

/** A file or folder in a backup. */
export interface BackupEntry {
  /** Relative to the root of the backup, for which it is empty. */
  readonly path: string
  readonly isFolder: boolean
  /** `UID:GID` */
  readonly owner: string
  readonly mode: number
}
