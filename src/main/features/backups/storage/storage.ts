// Storage for backup files: a folder, an SSH host or a bucket. Paths are relative to its root and use `/`.

export interface StoredFile {
  readonly path: string
  readonly bytes: number
  readonly changedAt: Date
}

export interface BackupStorage {
  /**
   * Writes a file atomically, replacing any file of the same name.
   * @param expectedBytes a rough estimate, such as the size of the previous backup
   * @throws AppError `backup.destinationRefused` or `backup.destinationFull`, or any error from `data` or SSH
   */
  write(
    path: string,
    data: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
    expectedBytes?: number,
  ): Promise<void>
  read(path: string, signal: AbortSignal): AsyncIterable<Uint8Array>
  /**
   * Lists `folder` (`''` for the root) recursively, including `.part` files. A missing folder counts as empty. The
   * root is listed without `REPOSITORIES_FOLDER`, which can hold a very large number of files.
   */
  list(folder: string, signal: AbortSignal): Promise<StoredFile[]>
  /** Ignores files that do not exist. */
  remove(paths: readonly string[], signal: AbortSignal): Promise<void>
  /** Discards abandoned uploads in `folder` that `list` does not show. Never throws. */
  cleanUp?(folder: string, signal: AbortSignal): Promise<void>
}

export const PARTIAL_FILE_SUFFIX = '.part'
/** Holds the restic repositories of incremental backups. No cluster's folder starts with a dot. */
export const REPOSITORIES_FOLDER = '.restic'

/**
 * The top of a disk or share has system folders that users cannot read, such as `.Trashes`, `$RECYCLE.BIN`, `#recycle`
 * and `@eaDir`. Any other unreadable folder fails a listing, so that its backups do not count as deleted.
 */
export const SYSTEM_FOLDER_PREFIXES = [
  '.',
  '$',
  '#',
  '@',
  'lost+found',
  'System Volume Information',
  'found.0',
]

export const describeUnreadableFolder = (folder: string): string =>
  `${folder} cannot be read. Change its permissions, or choose a folder that holds only backups.`
