// Adapts a backup's archive to BusyBox tar without root.
import { quoteBytes } from '../../storage/index.ts'
import type { BackupEntry } from '../backupTypes.ts'
import { filterTar, TAR_END } from '../sqlite/filterTar.ts'

/** The work that remains after the extraction. */
export interface TarFixes {
  /** The folders' headers. BusyBox sets a folder's time before it adds the files, so they are extracted again. */
  readonly folders: Buffer[]
  /** Shell commands in Latin-1, for the modes that BusyBox sets only as root. */
  readonly modes: string[]
}

const HEADER_BYTES = 512
/** The start and end of each field in a header. */
const FIELDS = {
  mode: [100, 108],
  uid: [108, 116],
  gid: [116, 124],
  size: [124, 136],
  checksum: [148, 156],
  type: [156, 157],
  ownerNames: [265, 329],
} as const

/** A large number is binary, and marked by the first bit. */
const toNumber = (bytes: Buffer): number =>
  bytes[0] === 0x80 ? bytes.readUIntBE(bytes.length - 6, 6) : Number.parseInt(bytes.toString(), 8) || 0
const toOctal = (value: number): string => `${value.toString(8).padStart(7, '0')}\0`

/**
 * Yields the archive with every folder writable for its owner. The end marker follows only after `archive` has ended,
 * because a backup's checksum is verified last.
 */
export async function* toPortableTar(
  archive: AsyncIterable<Uint8Array>,
  onEntry: (entry: BackupEntry) => void,
  { folders, modes }: TarFixes = { folders: [], modes: [] },
): AsyncGenerator<Uint8Array> {
  yield* filterTar(archive, (name, headers, pax) => {
    const header = headers.subarray(-HEADER_BYTES)
    const field = (key: keyof typeof FIELDS): Buffer => header.subarray(...FIELDS[key])
    const number = (key: keyof typeof FIELDS): number => Number(pax.get(key) ?? toNumber(field(key)))
    const [isFolder, mode] = [field('type').toString() === '5', number('mode') & 0o7777]
    const path = Buffer.from(name, 'latin1').toString().split('/').filter(Boolean).slice(1).join('/')
    onEntry({ path, isFolder, owner: `${number('uid')}:${number('gid')}`, mode })
    // The helper's image may give these names other IDs.
    field('ownerNames').fill(0)
    // BusyBox ignores the size in a PAX header, which Docker uses for files of 8 GiB or more.
    if (pax.has('size')) field('size').fill(0).fill(0x80, 0, 1).writeUIntBE(number('size'), 6, 6)
    const initialMode = (mode & 0o777) | (isFolder ? 0o700 : 0)
    if (initialMode !== mode) modes.push(`chmod ${mode.toString(8)} ${quoteBytes(`./${name}`)}\n`)
    field('mode').write(toOctal(initialMode))
    field('checksum').fill(' ')
    field('checksum').write(toOctal(header.reduce((sum, byte) => sum + byte, 0)))
    if (isFolder) folders.push(headers)
    return true
  })
  yield TAR_END
}
