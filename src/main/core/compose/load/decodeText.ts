// From what a file holds to its text: UTF-8, with a byte order mark taken off. Stack files may be UTF-16.
import type { StackFile } from '../../../../shared/model/stack.ts'
import { utf16Text } from '../../../../shared/text/utf16.ts'
import type { Problems } from './problems.ts'
import { SourceText } from './tree.ts'

/** Larger ones are no stack files, and would stop everything while they are read. */
const mostCharacters = 1_000_000

export const bytesOf = (file: StackFile): Uint8Array =>
  file.encoding === 'base64' ? Buffer.from(file.text, 'base64') : Buffer.from(file.text, 'utf8')

/** Null, and said why, where it is no text to be read. @param mayBeUtf16 as stack files may, files of variables not */
export function decodeText(file: StackFile, problems: Problems, mayBeUtf16 = false): SourceText | null {
  if (file.text.length > mostCharacters * (file.encoding === 'base64' ? 4 / 3 : 1)) {
    const size = (file.text.length / 1e6).toFixed(1)
    return refuse(
      file,
      problems,
      'tooLarge',
      `${file.path} has ${size} MB; a stack file of more than 1 MB is not read.`,
      'Keep data out of the stack file: put it into configs, images or volumes.',
    )
  }
  const found = file.encoding === 'base64' ? decoded(file, problems, mayBeUtf16) : file.text
  if (found === null) return null
  // A lone carriage return ends a line, too, as old Macs wrote it
  const text = (found.startsWith('\uFEFF') ? found.slice(1) : found).replace(/\r(?!\n)/g, '\n')
  const source = new SourceText(file.path, text)
  // Whoever read the file put this sign where its bytes were no UTF-8: what stood there is lost.
  const lost = file.encoding === 'utf8' ? text.indexOf('\uFFFD') : -1
  if (lost !== -1) {
    problems.error(
      'notText',
      [],
      source.place(lost, lost + 1),
      `${file.path} was not UTF-8 text when it was read: a character here is lost.`,
      'Save the file as UTF-8, then read it again.',
    )
    return null
  }
  const nul = text.indexOf('\0')
  if (nul !== -1) {
    problems.error(
      'notText',
      [],
      source.place(nul, nul + 1),
      'There is a NUL byte here, which no text has.',
      'Remove it, or save the file as UTF-8.',
    )
    return null
  }
  return source
}

function decoded(file: StackFile, problems: Problems, mayBeUtf16: boolean): string | null {
  const bytes = bytesOf(file)
  const utf16 = utf16Text(bytes)
  if (utf16 !== null && mayBeUtf16) return utf16
  if (utf16 !== null)
    return refuse(file, problems, 'notText', `${file.path} is UTF-16 text.`, 'Save it as UTF-8.')
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes)
  } catch {
    return refuse(file, problems, 'notText', `${file.path} is not UTF-8 text.`, 'Save it as UTF-8.')
  }
}

function refuse(file: StackFile, problems: Problems, code: string, message: string, hint: string): null {
  problems.error(code, [], { file: file.path, line: 1, column: 1, endLine: 1, endColumn: 1 }, message, hint)
  return null
}
