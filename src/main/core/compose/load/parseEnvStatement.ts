// Parses one env file entry with Compose syntax: multiline quotes, comments, `export` and variables.

/**
 * Returns a variable's value in stack file syntax: `$$` is a literal dollar sign, and `${NAME}` is interpolated
 * at deploy time. Returns undefined if the variable is unset.
 */
export type EscapedLookup = (name: string) => string | undefined

export interface EnvStatement {
  /** Null for comments and for lines that Compose would reject. */
  readonly name: string | null
  /**
   * The value, with literal dollar signs escaped as `$$`. Null if the line has only a name, in which case the
   * value comes from the environment.
   */
  readonly value: string | null
  /** The offset of the end of the statement's last line. */
  readonly end: number
  /** True if the value has no closing quote, or contains an unescaped quote. */
  readonly hasBadQuotes: boolean
}

/**
 * Called for a dollar sign that cannot be expanded. The argument is the name of the unset variable, or null
 * if no variable name follows.
 */
type OnStrayDollar = (unsetName: string | null) => void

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
export function parseEnvStatement(
  text: string,
  offset: number,
  lookup: EscapedLookup,
  onStrayDollar: OnStrayDollar = () => {},
): EnvStatement {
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
    return { name, value: expand(value.trimEnd(), lookup, onStrayDollar), end, hasBadQuotes: false }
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
    value: quote === '"' ? expand(decodeEscapes(value), lookup, onStrayDollar) : escapeDollars(value),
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

/** Expands `$A`, `${A}`, `${A:-b}` and similar forms, including nested variables. */
function expand(text: string, lookup: EscapedLookup, onStrayDollar: OnStrayDollar): string {
  const pattern = /\$(?:\$|(?<bare>[_a-z]\w*)|\{(?<braced>[_a-z]\w*)(?<form>:?[-?+])?)/gi
  let result = ''
  let offset = 0
  for (let found = pattern.exec(text); found !== null; found = pattern.exec(text)) {
    result += escapeLiteral(offset, found.index)
    const { bare, braced, form: operator = '' } = found.groups ?? {}
    const name = bare ?? braced
    offset = pattern.lastIndex
    const end = braced === undefined ? offset : findClosingBrace(text, offset)
    if (end === null) {
      // Keep an unclosed brace as literal text, although Compose would reject it.
      result += escapeLiteral(found.index, offset)
      continue
    }
    const value = name === undefined ? '$$' : lookup(name)
    if (name !== undefined && value === undefined && !/[-+]/.test(operator)) onStrayDollar(name)
    if (braced === undefined) result += value ?? ''
    else {
      result += applyOperator(value, operator, () => expand(text.slice(offset, end), lookup, onStrayDollar))
      offset = end + 1
    }
    pattern.lastIndex = offset
  }
  return result + escapeLiteral(offset, text.length)

  function escapeLiteral(from: number, to: number): string {
    const between = text.slice(from, to)
    if (between.includes('$')) onStrayDollar(null)
    return escapeDollars(between)
  }
}

function applyOperator(value: string | undefined, operator: string, operand: () => string): string {
  const isSet = value !== undefined && (value !== '' || !operator.startsWith(':'))
  if (operator.endsWith('+')) return isSet ? operand() : ''
  return isSet || !operator.endsWith('-') ? (value ?? '') : operand()
}

/** Returns the offset of the `}` that closes the brace opened before `from`, or null if there is none. */
export function findClosingBrace(text: string, from: number): number | null {
  let depth = 1
  for (let offset = from; offset < text.length; offset++) {
    if (text[offset] === '{') depth++
    else if (text[offset] === '}' && --depth === 0) return offset
  }
  return null
}
