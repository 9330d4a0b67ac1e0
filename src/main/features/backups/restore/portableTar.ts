// Adapts a backup's archive to BusyBox tar without root. It works on raw blocks, because names may not be valid UTF-8.
import { buffer } from 'node:stream/consumers'
import { AppError } from '../../../../shared/errors.ts'
import { quoteBytes } from '../../storage/index.ts'
import type { BackupEntry } from '../backupTypes.ts'

/** The work that remains after the extraction. */
export interface TarFixes {
  /** The folders' headers. BusyBox sets a folder's time before it adds the files, so they are extracted again. */
  readonly folders: Buffer[]
  /** Shell commands in Latin-1, for the modes that BusyBox sets only as root. */
  readonly modes: string[]
}

const BLOCK_BYTES = 512
const MAX_EXTENSION_BYTES = 2 ** 20
export const TAR_END = Buffer.alloc(2 * BLOCK_BYTES)
/** The start and end of each field in a header. */
const FIELDS = {
  name: [0, 100],
  mode: [100, 108],
  uid: [108, 116],
  gid: [116, 124],
  size: [124, 136],
  checksum: [148, 156],
  type: [156, 157],
  magic: [257, 263],
  ownerNames: [265, 329],
  prefix: [345, 500],
} as const

const field = (header: Buffer, name: keyof typeof FIELDS): Buffer => header.subarray(...FIELDS[name])
const toText = (bytes: Buffer): string => bytes.toString('latin1').split('\0', 1)[0] ?? ''
/** A large number is binary, and marked by the first bit. */
const toNumber = (bytes: Buffer): number =>
  bytes[0] === 0x80 ? bytes.readUIntBE(bytes.length - 6, 6) : Number.parseInt(toText(bytes) || '0', 8)
const toOctal = (value: number): string => `${value.toString(8).padStart(7, '0')}\0`
const padded = (bytes: number): number => Math.ceil(bytes / BLOCK_BYTES) * BLOCK_BYTES
const damagedError = () => new AppError('backup.damaged', 'The backup is not a complete tar archive.')

function withChecksum(header: Buffer): Buffer {
  const copy = Buffer.from(header)
  field(copy, 'checksum').fill(' ')
  field(copy, 'checksum').write(toOctal(copy.reduce((sum, byte) => sum + byte, 0)))
  return copy
}

function* parsePaxRecords(content: Buffer): Generator<readonly [key: string, value: string]> {
  for (let rest = content.toString('latin1'); ;) {
    const [start, length, key = ''] = /^([1-9]\d*) ([^=]*)=/.exec(rest) ?? []
    if (start === undefined) return
    yield [key, rest.slice(start.length, Number(length) - 1)]
    rest = rest.slice(Number(length))
  }
}

/**
 * Yields the archive with every folder writable for its owner. The end marker follows only after `archive` has ended,
 * because a backup's checksum is verified last.
 */
export async function* toPortableTar(
  archive: AsyncIterable<Uint8Array>,
  onEntry: (entry: BackupEntry) => void,
  { folders, modes }: TarFixes = { folders: [], modes: [] },
): AsyncGenerator<Uint8Array> {
  const chunks = archive[Symbol.asyncIterator]()
  let rest: Uint8Array = new Uint8Array()
  async function* take(bytes: number): AsyncGenerator<Uint8Array> {
    for (let left = bytes; left > 0;) {
      if (rest.length === 0) {
        const next = await chunks.next()
        if (next.done === true) throw damagedError()
        rest = next.value
      }
      const part = rest.subarray(0, left)
      rest = rest.subarray(part.length)
      left -= part.length
      yield part
    }
  }
  const read = async (bytes: number) => buffer(take(bytes))
  // PAX and GNU headers that override fields of the next entry.
  const extensions: Buffer[] = []
  const overrides = new Map<string, string>()
  try {
    for (let header = await read(BLOCK_BYTES); header.some(Boolean); header = await read(BLOCK_BYTES)) {
      const text = (name: keyof typeof FIELDS) => toText(field(header, name))
      const number = (name: keyof typeof FIELDS) =>
        Number(overrides.get(name) ?? toNumber(field(header, name)))
      const [type, size, mode] = [text('type'), number('size'), number('mode') & 0o7777]
      const isExtension = ['x', 'L', 'K'].includes(type)
      if (!text('magic').startsWith('ustar') || (isExtension && size > MAX_EXTENSION_BYTES))
        throw damagedError()
      if (isExtension) {
        const content = await read(padded(size))
        extensions.push(header, content)
        if (type === 'L') overrides.set('path', toText(content))
        if (type === 'x') for (const [key, value] of parsePaxRecords(content)) overrides.set(key, value)
        continue
      }
      const name = overrides.get('path') ?? `${text('prefix')}/${text('name')}`
      const path = Buffer.from(name, 'latin1').toString().split('/').filter(Boolean).slice(1).join('/')
      onEntry({ path, isFolder: type === '5', owner: `${number('uid')}:${number('gid')}`, mode })
      // The helper's image may give these names other IDs.
      field(header, 'ownerNames').fill(0)
      // BusyBox ignores the size in a PAX header, which Docker uses for files of 8 GiB or more.
      if (overrides.has('size')) field(header, 'size').fill(0).fill(0x80, 0, 1).writeUIntBE(size, 6, 6)
      const initialMode = (mode & 0o777) | (type === '5' ? 0o700 : 0)
      if (initialMode !== mode) modes.push(`chmod ${mode.toString(8)} ${quoteBytes(`./${name}`)}\n`)
      field(header, 'mode').write(toOctal(initialMode))
      const headers = Buffer.concat([...extensions.splice(0), withChecksum(header)])
      if (type === '5') folders.push(headers)
      yield headers
      overrides.clear()
      yield* take(padded(size))
    }
    while ((await chunks.next()).done !== true);
    yield TAR_END
  } finally {
    await chunks.return?.()
  }
}
