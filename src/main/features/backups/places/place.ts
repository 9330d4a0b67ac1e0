// Where files of backups lie: a folder, an SSH host or a bucket. Paths are relative to it, with `/` between their parts.

/** A file there. */
export interface PlacedFile {
  readonly path: string
  readonly bytes: number
  readonly changedAt: Date
}

export interface Place {
  /**
   * Writes a file whole or not at all; an older one of that name is replaced. Errors: those of `Copies.add`.
   * @param expectedBytes a rough estimate, such as the size of the previous backup
   */
  write(
    path: string,
    data: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
    expectedBytes?: number,
  ): Promise<void>
  read(path: string, signal: AbortSignal): AsyncIterable<Uint8Array>
  /** All files in `folder` and below it, also unfinished ones (`….part`); none where it is missing. The whole place: `''`. */
  list(folder: string, signal: AbortSignal): Promise<PlacedFile[]>
  /** What is gone already counts as removed. */
  remove(paths: readonly string[], signal: AbortSignal): Promise<void>
  /** Discards abandoned uploads in `folder` that `list` does not show. Never throws. */
  cleanUp?(folder: string, signal: AbortSignal): Promise<void>
}

/** How an unfinished file ends. */
export const partSuffix = '.part'
