// Catalogs are validated with a parser that is looser than the TOML specification, so accept the same mistakes.
import { parse, TomlError } from 'smol-toml'

const mostEscapes = 200

/** Treats unknown escapes as literal text, and allows `mounts = []` before `[[config.mounts]]`. Otherwise strict. */
export function lenientToml(given: string): unknown {
  const lines = given
    .replaceAll(/^(\w+) *= *\[\] *$/gm, (line, key: string) =>
      given.includes(`[[config.${key}]]`) ? '' : line,
    )
    .split('\n')
  for (let mended = 0; ; mended += 1) {
    try {
      return parse(lines.join('\n'))
    } catch (error) {
      if (!(error instanceof TomlError)) throw error
      const line = lines[error.line - 1] ?? ''
      const at = line.lastIndexOf('\\', error.column - 1)
      if (!error.message.includes('escape sequence') || at === -1 || mended === mostEscapes) {
        const why = error.message.split('\n')[0]?.replace('Invalid TOML document: ', '')
        throw new Error(`template.toml, line ${error.line}: ${why}.`, { cause: error })
      }
      lines[error.line - 1] = `${line.slice(0, at)}\\${line.slice(at)}`
    }
  }
}
