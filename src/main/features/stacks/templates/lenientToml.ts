// Parses TOML leniently, because Dokploy catalogs contain syntax errors that Dokploy's own parser accepts.
import { parse, TomlError } from 'smol-toml'

const MAX_ESCAPE_FIXES = 200

/**
 * Tolerates two TOML errors:
 * - An unknown escape sequence, which is read as literal text.
 * - A list that is defined twice, first as `mounts = []` and then as `[[config.mounts]]`.
 */
export function parseLenientToml(text: string): unknown {
  const lines = text
    .replaceAll(/^(\w+) *= *\[\] *$/gm, (line, key: string) =>
      text.includes(`[[config.${key}]]`) ? '' : line,
    )
    .split('\n')
  for (let fixes = 0; ; fixes += 1) {
    try {
      return parse(lines.join('\n'))
    } catch (error) {
      if (!(error instanceof TomlError)) throw error
      const line = lines[error.line - 1] ?? ''
      const backslashIndex = line.lastIndexOf('\\', error.column - 1)
      if (!error.message.includes('escape sequence') || backslashIndex === -1 || fixes === MAX_ESCAPE_FIXES) {
        const reason = error.message.split('\n')[0]?.replace('Invalid TOML document: ', '')
        throw new Error(`template.toml, line ${error.line}: ${reason}.`, { cause: error })
      }
      lines[error.line - 1] = `${line.slice(0, backslashIndex)}\\${line.slice(backslashIndex)}`
    }
  }
}
