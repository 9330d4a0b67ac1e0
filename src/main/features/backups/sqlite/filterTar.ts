// Removes entries from a tar archive, and leaves the others byte for byte. tar-stream cannot
// do that: it alters names that are not UTF-8, and binary attributes such as file capabilities.
import { BLOCK_BYTES, padded, readNumber, readText } from '../tarHeader.ts'

const PAX_HEADER = 'x'
const LONG_NAME = 'L'
const LONG_LINK = 'K'

export const TAR_END = Buffer.alloc(2 * BLOCK_BYTES)

/** Returns the fields of the extended headers that precede an entry, with their PAX names. */
function parseExtended(headers: Buffer): Array<[string, string]> {
  if (headers.length === 0) return []
  const [type, size] = [readText(headers, 'type'), readNumber(headers, 'size')]
  const rest = parseExtended(headers.subarray(BLOCK_BYTES + padded(size)))
  const text = headers.toString('latin1', BLOCK_BYTES, BLOCK_BYTES + size)
  if (type === LONG_NAME) return [['path', text.split('\0', 1)[0] ?? ''], ...rest]
  return type === PAX_HEADER ? [...parsePax(text), ...rest] : rest
}

/** Each record has the form `LENGTH KEY=VALUE\n`. */
function parsePax(text: string): Map<string, string> {
  const fields = new Map<string, string>()
  for (let rest = text; Number.parseInt(rest, 10) > 0;) {
    const length = Number.parseInt(rest, 10)
    const equals = rest.indexOf('=')
    fields.set(rest.slice(rest.indexOf(' ') + 1, equals), rest.slice(equals + 1, length - 1))
    rest = rest.slice(length)
  }
  return fields
}

/**
 * Yields the selected entries without the end marker. The source must detect its own truncation.
 * @param isSelected receives the name as Latin-1. The name of a folder ends with a slash. It may change `headers`.
 */
export async function* filterTar(
  archive: AsyncIterable<Uint8Array>,
  isSelected: (name: string, headers: Buffer, pax: ReadonlyMap<string, string>) => boolean,
): AsyncGenerator<Uint8Array> {
  /** The headers of the next entry, as far as they have arrived. */
  let headers = Buffer.alloc(0)
  /** The position of the entry's own header in `headers`, after any extended headers. */
  let start = 0
  let contentBytes = 0
  let isKept = false
  for await (const chunk of archive) {
    const output: Uint8Array[] = []
    for (let offset = 0; offset < chunk.length;) {
      const part = chunk.subarray(offset, offset + (contentBytes || start + BLOCK_BYTES - headers.length))
      offset += part.length
      if (contentBytes > 0) {
        contentBytes -= part.length
        if (isKept) output.push(part)
        continue
      }
      headers = Buffer.concat([headers, part])
      if (headers.length < start + BLOCK_BYTES) continue
      const header = headers.subarray(start)
      const size = readNumber(header, 'size')
      if ([PAX_HEADER, LONG_NAME, LONG_LINK].includes(readText(header, 'type'))) {
        start += BLOCK_BYTES + padded(size)
        continue
      }
      const pax = new Map(parseExtended(headers.subarray(0, start)))
      const [prefix, name] = [readText(header, 'prefix'), readText(header, 'name')]
      const path = pax.get('path') ?? (prefix === '' ? name : `${prefix}/${name}`)
      isKept = path !== '' && isSelected(path, headers, pax)
      if (isKept) output.push(headers)
      contentBytes = padded(Number(pax.get('size') ?? size))
      headers = Buffer.alloc(0)
      start = 0
    }
    if (output.length > 0) yield Buffer.concat(output)
  }
}
