// Converts a file to the text that the editor shows, and back to the file's encoding and line endings.
import { isUtf8 } from 'node:buffer'
import { AppError } from '#shared/errors.ts'

const LINE_ENDING = /\r\n?|\n/g
const BOM = '\uFEFF'
// oxlint-disable-next-line no-control-regex -- Text has no control characters, except for spacing and terminal codes.
const BINARY = /[\0-\x06\x10-\x19]/

function decode(bytes: Buffer): { readonly raw: string; readonly encode: (text: string) => Buffer } {
  if (isUtf8(bytes)) return { raw: bytes.toString(), encode: (text) => Buffer.from(text) }
  const mark = bytes.toString('hex', 0, 2)
  if (bytes.length % 2 === 0 && (mark === 'fffe' || mark === 'feff')) {
    const order = (data: Buffer): Buffer => (mark === 'feff' ? Buffer.from(data).swap16() : data)
    return { raw: order(bytes).toString('utf16le'), encode: (text) => order(Buffer.from(text, 'utf16le')) }
  }
  // The encoding is unknown. Latin-1 preserves every byte, but the right bytes for a new character are unknown.
  const raw = bytes.toString('latin1')
  const encode = (text: string): Buffer => {
    const known = new Set(raw)
    const unknown = text.match(/\P{ASCII}/gu)?.find((character) => !known.has(character))
    if (unknown === undefined) return Buffer.from(text, 'latin1')
    throw new AppError('input.invalid', `“${unknown}” cannot be saved, because the file is not UTF-8.`, {
      hint: 'Remove the character, or download the file and edit it in its own encoding.',
    })
  }
  return { raw, encode }
}

/** Returns null for a binary file. */
export function toEditorText(bytes: Buffer): string | null {
  const { raw } = decode(bytes)
  return BINARY.test(raw) ? null : raw.slice(raw.startsWith(BOM) ? 1 : 0).replaceAll(LINE_ENDING, '\n')
}

export function fromEditorText(text: string, original: Buffer): Buffer {
  const { raw, encode } = decode(original)
  const mark = raw.startsWith(BOM) ? BOM : ''
  return encode(mark + restoreLineEndings(text, raw.slice(mark.length)))
}

/** Existing lines keep their endings. New lines get the most common ending. */
function restoreLineEndings(text: string, original: string): string {
  const endings = original.match(LINE_ENDING) ?? []
  const groups = [...Map.groupBy(endings, String).values()].sort((a, b) => b.length - a.length)
  const usual = groups[0]?.[0] ?? '\n'
  if (groups.length < 2) return text.replaceAll(LINE_ENDING, usual)
  const before = original.split(LINE_ENDING)
  const after = text.split(LINE_ENDING)
  const added = after.length - before.length
  const firstChange = after.findIndex((line, index) => line !== before[index])
  const lastChange = after.findLastIndex((line, index) => line !== before[index - added])
  const positions = Map.groupBy([...before.keys()].slice(firstChange).reverse(), (index) => before[index])
  const findOrigin = (line: string, index: number): number => {
    if (firstChange === -1 || index < firstChange) return index
    if (index > lastChange) return index - added
    const match = positions.get(line)?.pop()
    return added === 0 && (match === undefined || line === before[index]) ? index : (match ?? -1)
  }
  const lastLine = after.pop() ?? ''
  return after.map((line, index) => line + (endings[findOrigin(line, index)] ?? usual)).join('') + lastLine
}
