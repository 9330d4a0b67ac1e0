// Parses one env file entry with Compose syntax: multiline quotes, comments and `export`.

export interface EnvStatement {
  /** Null for comments and for lines that Compose would reject. */
  readonly name: string | null
  /** With its variables unexpanded, and `$$` for a literal `$`. Null if the line has only a name. */
  readonly value: string | null
  /** The offset of the end of the statement's last line. */
  readonly end: number
  /** True if the value has no closing quote, or contains an unescaped quote. */
  readonly hasBadQuotes: boolean
}

/** The first line of a project's env file that keeps Docker's syntax. Version 0.3 wrote it too. */
export const LITERAL_HEADER =
  '# For docker stack deploy: all that follows the = is the value, quotes and # too.'

/** Whether everything after the = in an `env_file` is the value. */
export const isLiteralEnvFile = ({ text }: { readonly text: string }, followsCompose: boolean): boolean =>
  !followsCompose || text.startsWith(LITERAL_HEADER)

const assignmentPattern =
  /[^\S\n]*(?:export[^\S\n]+)?(?<name>[\p{L}\p{N}_.\-[\]]+)[^\S\n]*(?:(?<sign>[=:])[^\S\n]*|(?=\n|$))/uy
/**
 * Patterns for quoted values. They reject a stray quote after the value, as in `"a"b"`. Quotes in a trailing
 * comment are allowed.
 */
const quotedPatterns = {
  '"': /"([^"\\]*(?:\\[^][^"\\]*)*)"(?![^#\n]*["'])/y,
  "'": /'([^'\\]*(?:\\[^][^'\\]*)*)'(?![^#\n]*["'])/y,
}

/** Parses the statement that starts at `offset`, which must be the start of a line. */
export function parseEnvStatement(text: string, offset: number): EnvStatement {
  assignmentPattern.lastIndex = offset
  const { name = null, sign } = assignmentPattern.exec(text)?.groups ?? {}
  if (name === null || sign === undefined) {
    return { name, value: null, end: lineEnd(text, offset), hasBadQuotes: false }
  }
  const from = assignmentPattern.lastIndex
  const quote = text[from]
  if (quote !== '"' && quote !== "'") {
    const end = lineEnd(text, from)
    const [value = ''] = text.slice(from, end).split(' #', 1)
    return { name, value: value.trimEnd(), end, hasBadQuotes: false }
  }
  const pattern = quotedPatterns[quote]
  pattern.lastIndex = from
  const quotedText = pattern.exec(text)?.[1]
  if (quotedText === undefined)
    return { name: null, value: null, end: lineEnd(text, offset), hasBadQuotes: true }
  const end = lineEnd(text, pattern.lastIndex)
  const value = quotedText.replace(/\\([^])/g, (both, each: string) => (each === quote ? each : both))
  return {
    name,
    value: quote === '"' ? decodeEscapes(value) : escapeDollars(value),
    end,
    hasBadQuotes: false,
  }
}

function lineEnd(text: string, from: number): number {
  const found = text.indexOf('\n', from)
  return found === -1 ? text.length : found
}

const escapes: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
  $: '$$',
}
const decodeEscapes = (text: string): string =>
  text.replace(/\\([abfnrtv$"\\])/g, (_, sign: string) => escapes[sign] ?? sign)

export const escapeDollars = (text: string): string => text.replaceAll('$', () => '$$')
