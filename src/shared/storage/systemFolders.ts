/** At the top of a share or a disk, these entries belong to the file server or the file system. */
export const SYSTEM_FOLDERS = [
  'lost+found',
  '.snapshot',
  '.zfs',
  // Synology
  '#snapshot',
  '#recycle',
  '@eaDir',
  // QNAP
  '@Recycle',
  '@Recently-Snapshot',
  '.@__thumb',
  '.streams',
]

/** Arguments for `grep` that match the lines of `ls -A` with these names. */
export const GREP_SYSTEM_FOLDERS = `-xF ${SYSTEM_FOLDERS.map((name) => `-e '${name}'`).join(' ')}`

/** Arguments for `find` that skip these entries. `root` is its starting point, as a shell word. */
export const pruneSystemFolders = (root: string): string =>
  `\\( ${SYSTEM_FOLDERS.map((name) => `-path ${root}/'${name}'`).join(' -o ')} \\) -prune -o`
