// Normalizes the encoding and line endings of files that Swarmdeck parses. Not used for files sent to
// containers.
import { readFile } from 'node:fs/promises'
import { decodeUtf16 } from '#shared/text/utf16.ts'

export const normalizeLineEndings = (text: string): string => text.replaceAll(/\r\n?/g, '\n')

/**
 * Decodes a UTF-8 or UTF-16 file. UTF-16 is supported because Windows PowerShell writes it. The result has LF
 * line endings and no byte order mark.
 */
export const decodeTextFile = (bytes: Uint8Array): string =>
  normalizeLineEndings(decodeUtf16(bytes) ?? new TextDecoder().decode(bytes))

/** Returns null if the file is missing or unreadable. */
export const readTextFile = (path: string): Promise<string | null> =>
  readFile(path).then(decodeTextFile, () => null)
