// Helpers for the permission bits of local files. Windows has no permission bits. There, Node reports 444
// for read-only files and folders, and 666 for all others.

/** The mode of a local file or folder in an archive. On Windows, everything is executable, as with `docker build`. */
export const archiveMode = (statMode: number, platform = process.platform): number =>
  platform === 'win32' ? (statMode & 0o755) | 0o111 : statMode & 0o7777

/** The mode of a file whose permissions are unknown, such as an upload. Scripts must stay executable. */
export const modeForContent = (content: Buffer): number =>
  content.subarray(0, 2).toString() === '#!' ? 0o755 : 0o644

/** Always false on Windows, where access control lists protect the user's profile. */
export const isAccessibleToOthers = (statMode: number, platform = process.platform): boolean =>
  platform !== 'win32' && (statMode & 0o077) !== 0
