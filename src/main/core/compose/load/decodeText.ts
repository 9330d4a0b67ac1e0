// Decodes a file as UTF-8 and strips the byte order mark. Stack files may also be UTF-16.
import { MAX_FILE_CHARS } from '#shared/text/sizeLimits.ts'
import type { StackFile } from '#shared/model/swarm/stack.ts'
import { decodeUtf16 } from '#shared/text/utf16.ts'
import type { Problems } from './problems.ts'
import { SourceText } from './yamlTree.ts'

export const bytesOf = (file: StackFile): Uint8Array =>
  file.encoding === 'base64' ? Buffer.from(file.text, 'base64') : Buffer.from(file.text, 'utf8')

/**
 * Reports a problem and returns null if the file is too large or is not text. Env files must not be UTF-16.
 */
export function decodeText(file: StackFile, problems: Problems, allowUtf16 = false): SourceText | null {
  if (file.text.length > MAX_FILE_CHARS * (file.encoding === 'base64' ? 4 / 3 : 1)) {
    const size = (file.text.length / 1e6).toFixed(1)
    return reportError(
      file,
      problems,
      'tooLarge',
      `${file.path} is ${size} MB, but the limit is 1 MB.`,
      'Move the data into configs, images or volumes.',
    )
  }
  const decoded = file.encoding === 'base64' ? decodeBytes(file, problems, allowUtf16) : file.text
  if (decoded === null) return null
  // Classic Mac OS used a lone carriage return as the line ending.
  const text = (decoded.startsWith('\uFEFF') ? decoded.slice(1) : decoded).replace(/\r(?!\n)/g, '\n')
  const source = new SourceText(file.path, text)
  // U+FFFD means that the file was decoded from invalid UTF-8, so the original character is lost.
  const replacementIndex = file.encoding === 'utf8' ? text.indexOf('\uFFFD') : -1
  if (replacementIndex !== -1) {
    problems.error(
      'notText',
      [],
      source.locate(replacementIndex, replacementIndex + 1),
      `${file.path} is not valid UTF-8. The character at this position could not be read.`,
      'Save the file as UTF-8, then add it again.',
    )
    return null
  }
  const nulIndex = text.indexOf('\0')
  if (nulIndex !== -1) {
    problems.error(
      'notText',
      [],
      source.locate(nulIndex, nulIndex + 1),
      'The file contains a NUL byte, which is not valid in text.',
      'Remove the NUL byte, or save the file as UTF-8.',
    )
    return null
  }
  return source
}

function decodeBytes(file: StackFile, problems: Problems, allowUtf16: boolean): string | null {
  const bytes = bytesOf(file)
  const utf16 = decodeUtf16(bytes)
  if (utf16 !== null && allowUtf16) return utf16
  if (utf16 !== null)
    return reportError(file, problems, 'notText', `${file.path} is UTF-16 text.`, 'Save it as UTF-8.')
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes)
  } catch {
    return reportError(file, problems, 'notText', `${file.path} is not UTF-8 text.`, 'Save it as UTF-8.')
  }
}

function reportError(file: StackFile, problems: Problems, code: string, message: string, hint: string): null {
  problems.error(code, [], { file: file.path, line: 1, column: 1, endLine: 1, endColumn: 1 }, message, hint)
  return null
}
