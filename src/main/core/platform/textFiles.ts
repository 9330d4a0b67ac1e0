// Text files that Swarmdeck parses may have been saved on any system. Files for containers are never converted.
import { readFile } from 'node:fs/promises'
import { decodeUtf16 } from '../../../shared/text/utf16.ts'

export const normalizeLineEndings = (text: string): string => text.replaceAll(/\r\n?/g, '\n')

/** Accepts UTF-8, and UTF-16 as Windows PowerShell writes it. The result has LF line endings and no byte order mark. */
export const decodeTextFile = (bytes: Uint8Array): string =>
  normalizeLineEndings(decodeUtf16(bytes) ?? new TextDecoder().decode(bytes))

/** Returns null if the file is missing or unreadable. */
export const readTextFile = (path: string): Promise<string | null> =>
  readFile(path).then(decodeTextFile, () => null)
