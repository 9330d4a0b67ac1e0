// Lists the files in a volume. Paths are decoded as Latin-1 (one character per byte), because file names
// may not be valid UTF-8.
import { posix } from 'node:path'
import { AppError } from '#shared/errors.ts'
import { SHARE_BEFORE_PREFIX, SHARE_STAGING_PREFIX } from '../replaceData/replaceShareContents.ts'

export interface FileEntry {
  /** `.`, or a path that starts with `./`. */
  readonly path: string
  readonly kind: 'folder' | 'file' | 'symlink' | 'special'
  /** Includes the file type bits. */
  readonly mode: number
  /** `uid:gid`. */
  readonly owner: string
  readonly size: number
  /** True if the file takes up less disk space than its size, so it may have holes. */
  readonly isSparse: boolean
  readonly mtime: number
  readonly ctime: number
  readonly inode: string
  readonly device: string
  /** For a hard link, the path of an earlier list entry for the same file. Null if there is no such entry. */
  readonly linkTo: string | null
}
export type FileList = ReadonlyMap<string, FileEntry>

const MAX_FILES = 1_000_000
const SECTOR_BYTES = 512
const KINDS: Readonly<Record<number, FileEntry['kind']>> = { 4: 'folder', 8: 'file', 10: 'symlink' }

/**
 * Each record ends with two slashes, which never occur in a path. Sockets are excluded, because they
 * cannot be copied. So are the hidden folders of restores and earlier moves.
 */
export const LIST_SCRIPT = `find . \\( -name '${SHARE_BEFORE_PREFIX}*' -o -name '${SHARE_STAGING_PREFIX}*' \\) -prune -o ! -type s -exec stat -c '%f %u:%g %s %b %Y %Z %d:%i %t:%T %n//' {} +`

export function parseFileList(output: string): FileList {
  const records = output.split('//\n').slice(0, -1)
  if (records.length > MAX_FILES) throw tooLargeError()
  const rows = records
    .map((record) => {
      const fields = record.split(' ')
      return { fields, path: fields.slice(8).join(' ') }
    })
    .sort((a, b) => (a.path < b.path ? -1 : 1))
  const files = new Map<string, FileEntry>()
  const firstPaths = new Map<string, string>()
  for (const { fields, path } of rows) {
    // Skip duplicates and entries whose parent folder is missing. Both can occur if a running service renames
    // or replaces a folder during the listing.
    if (files.has(path) || (path !== '.' && files.get(posix.dirname(path))?.kind !== 'folder')) continue
    const [hexMode = '', owner = '', size, sectors, mtime, ctime, inode = '', device = ''] = fields
    const mode = Number.parseInt(hexMode, 16)
    const kind = KINDS[mode >> 12] ?? 'special'
    const linkTo = kind === 'file' ? (firstPaths.get(inode) ?? null) : null
    if (kind === 'file' && linkTo === null) firstPaths.set(inode, path)
    const numbers = { size: kind === 'file' ? Number(size) : 0, mtime: Number(mtime), ctime: Number(ctime) }
    const isSparse = Number(sectors) * SECTOR_BYTES < numbers.size
    files.set(path, { path, kind, mode, owner, inode, device, linkTo, isSparse, ...numbers })
  }
  if (!files.has('.')) throw new AppError('host.commandFailed', 'The volume’s files could not be listed.')
  return files
}

export const tooLargeError = (): AppError =>
  new AppError(
    'input.invalid',
    'The volume is too large to move. The limits are 1,000,000 files and 2 TiB.',
    {
      hint: 'Back up the volume, and restore the backup on the other node.',
    },
  )

/** Compares the attributes that must match between a file and its copy. Timestamps and inodes are ignored. */
export const hasSameAttributes = (a: FileEntry, b: FileEntry | undefined): boolean =>
  a.mode === b?.mode &&
  a.owner === b.owner &&
  a.size === b.size &&
  a.device === b.device &&
  a.linkTo === b.linkTo

/**
 * Returns true if a file did not change between two listings. This relies on the ctime, which every write
 * updates and programs cannot reset.
 */
export const isUntouched = (a: FileEntry, b: FileEntry | undefined): boolean =>
  a.ctime === b?.ctime && a.mtime === b.mtime && a.inode === b.inode && hasSameAttributes(a, b)
