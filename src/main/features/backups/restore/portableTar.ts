// Adapts a backup's archive to BusyBox tar without root.
import { quoteBytes } from '../../storage/index.ts'
import type { BackupEntry } from '../backupTypes.ts'
import { filterTar, TAR_END } from '../sqlite/filterTar.ts'
import { BLOCK_BYTES, getField, readNumber, type TarField } from '../tarHeader.ts'

/** The work that remains after the extraction. */
export interface TarFixes {
  /** The folders' headers. BusyBox sets a folder's time before it adds the files, so they are extracted again. */
  readonly folders: Buffer[]
  /** Shell commands in Latin-1, for the modes that BusyBox sets only as root. */
  readonly modes: string[]
}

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
    const header = headers.subarray(-BLOCK_BYTES)
    const field = (key: TarField): Buffer => getField(header, key)
    const number = (key: TarField): number => Number(pax.get(key) ?? readNumber(header, key))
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
