// Permission bits of local files. Windows has none: Node reports 666 for every file and folder, or 444 if it is read-only.

/** The mode of a local file or folder in an archive. On Windows, everything is executable, as with `docker build`. */
export const archiveMode = (statMode: number, platform = process.platform): number =>
  platform === 'win32' ? (statMode & 0o755) | 0o111 : statMode & 0o7777

/** The mode of a file whose permissions are unknown, such as an upload. Scripts must stay executable. */
export const modeForContent = (content: Buffer): number =>
  content.subarray(0, 2).toString() === '#!' ? 0o755 : 0o644

/** Always false on Windows, where access control lists protect the user's profile. */
export const isAccessibleToOthers = (statMode: number, platform = process.platform): boolean =>
  platform !== 'win32' && (statMode & 0o077) !== 0
