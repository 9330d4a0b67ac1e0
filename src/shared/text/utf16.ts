// Files as PowerShell and old editors save them. A stack file may be one: docker stack deploy tells it by its byte order mark.

/** Null where it has no byte order mark of UTF-16, or is none after it. */
export function utf16Text(bytes: Uint8Array): string | null {
  const mark = `${bytes[0]} ${bytes[1]}`
  const encoding = mark === '255 254' ? 'utf-16le' : mark === '254 255' ? 'utf-16be' : null
  if (encoding === null) return null
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes)
  } catch {
    return null
  }
}

/** The same for files of YAML alone: others are for containers, which are to get them as they are. */
export const yamlInUtf16 = (path: string, bytes: Uint8Array): string | null =>
  /\.ya?ml$/i.test(path) ? utf16Text(bytes) : null
