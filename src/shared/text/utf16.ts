// PowerShell and older editors save files as UTF-16. `docker stack deploy` accepts such files if they start
// with a byte order mark, so Swarmdeck does too.

/** Returns null if there is no UTF-16 byte order mark or the contents are invalid. */
export function decodeUtf16(bytes: Uint8Array): string | null {
  const mark = `${bytes[0]} ${bytes[1]}`
  const encoding = mark === '255 254' ? 'utf-16le' : mark === '254 255' ? 'utf-16be' : null
  if (encoding === null) return null
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes)
  } catch {
    return null
  }
}

/** Decodes only YAML files. Other files are meant for containers and must be passed on unchanged. */
export const decodeUtf16Yaml = (path: string, bytes: Uint8Array): string | null =>
  /\.ya?ml$/i.test(path) ? decodeUtf16(bytes) : null
