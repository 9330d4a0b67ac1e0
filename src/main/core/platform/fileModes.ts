// Helpers for the permission bits of local files. Windows has no permission bits. There, Node reports 444
// for read-only files and folders, and 666 for all others.

/**
 * Returns the mode to store in an archive. On Windows, every file is marked executable, as `docker build`
 * does.
 */
export const archiveMode = (statMode: number, platform = process.platform): number =>
  platform === 'win32' ? (statMode & 0o755) | 0o111 : statMode & 0o7777

/** Guesses the mode of a file without permission bits, such as an upload. A file with `#!` is executable. */
export const modeForContent = (content: Buffer): number =>
  content.subarray(0, 2).toString() === '#!' ? 0o755 : 0o644

/** Always false on Windows, which protects files with access control lists instead of permission bits. */
export const isAccessibleToOthers = (statMode: number, platform = process.platform): boolean =>
  platform !== 'win32' && (statMode & 0o077) !== 0
