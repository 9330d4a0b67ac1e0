// One variable of a file as Compose reads it: quotes over several lines, comments, `export`, and variables in the value.

/**
 * A variable's value as text of a stack file, in which $$ is a dollar sign and `${NAME}` what is filled in at the deploy.
 * Undefined where there is none.
 */
export type Find = (name: string) => string | undefined

export interface Statement {
  /** Null for comments, and for what Compose would refuse. */
  readonly name: string | null
  /** As `Find` answers it; null where the name stands alone: its value comes from outside. */
  readonly value: string | null
  /** Where its last line ends. */
  readonly end: number
  /** Whether it is refused for its quotes: one is not closed, or stands inside of others. */
  readonly isOpen: boolean
}

/** Hears of a dollar sign that begins no variable, and of one whose variable nobody knows, by that one's name. */
type OnSign = (unknown: string | null) => void

const start =
  /[^\S\n]*(?:export[^\S\n]+)?(?<name>[\p{L}\p{N}_.\-[\]]+)[^\S\n]*(?:(?<sign>[=:])[^\S\n]*|(?=\n|$))/uy
/** A value that goes on behind its quotes with another one is refused. */
const inQuotes = {
  '"': /"([^"\\]*(?:\\[^][^"\\]*)*)"(?![^#\n]*["'])/y,
  "'": /'([^'\\]*(?:\\[^][^'\\]*)*)'(?![^#\n]*["'])/y,
}

/** What begins at `at`, where a line does. @param find for the variables in its value */
export function statementAt(text: string, at: number, find: Find, onSign: OnSign): Statement {
  start.lastIndex = at
  const { name = null, sign } = start.exec(text)?.groups ?? {}
  if (name === null || sign === undefined) {
    return { name, value: null, end: lineEnd(text, at), isOpen: false }
  }
  const from = start.lastIndex
  const quote = text[from]
  if (quote !== '"' && quote !== "'") {
    const end = lineEnd(text, from)
    const [value = ''] = text.slice(from, end).split(' #', 1)
    return { name, value: filled(value.trimEnd(), find, onSign), end, isOpen: false }
  }
  const pattern = inQuotes[quote]
  pattern.lastIndex = from
  const inside = pattern.exec(text)?.[1]
  if (inside === undefined) return { name: null, value: null, end: lineEnd(text, at), isOpen: true }
  const end = lineEnd(text, pattern.lastIndex)
  const value = inside.replace(/\\([^])/g, (both, each: string) => (each === quote ? each : both))
  return {
    name,
    value: quote === '"' ? filled(unescaped(value), find, onSign) : doubled(value),
    end,
    isOpen: false,
  }
}

function lineEnd(text: string, from: number): number {
  const found = text.indexOf('\n', from)
  return found === -1 ? text.length : found
}

const signs: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
  $: '$$',
}
const unescaped = (text: string): string =>
  text.replace(/\\([abfnrtv$"\\])/g, (_, sign: string) => signs[sign] ?? sign)

/** As text of a stack file. */
export const doubled = (text: string): string => text.replaceAll('$', () => '$$')

/** `$A`, `${A}`, `${A:-b}` and the like, and variables in the b. */
function filled(text: string, find: Find, onSign: OnSign): string {
  const pattern = /\$(?:\$|(?<bare>[_a-z]\w*)|\{(?<braced>[_a-z]\w*)(?<form>:?[-?+])?)/gi
  let out = ''
  let at = 0
  for (let found = pattern.exec(text); found !== null; found = pattern.exec(text)) {
    out += plain(at, found.index)
    const { bare, braced, form = '' } = found.groups ?? {}
    const name = bare ?? braced
    at = pattern.lastIndex
    const end = braced === undefined ? at : closing(text, at)
    if (end === null) {
      // Compose refuses a brace that is not closed; whoever writes one means the signs.
      out += plain(found.index, at)
      continue
    }
    const value = name === undefined ? '$$' : find(name)
    if (name !== undefined && value === undefined && form === '') onSign(name)
    if (braced === undefined) out += value ?? ''
    else {
      out += chosen(value, form, () => filled(text.slice(at, end), find, onSign))
      at = end + 1
    }
    pattern.lastIndex = at
  }
  return out + plain(at, text.length)

  function plain(from: number, to: number): string {
    const between = text.slice(from, to)
    if (between.includes('$')) onSign(null)
    return doubled(between)
  }
}

function chosen(value: string | undefined, form: string, other: () => string): string {
  const isThere = value !== undefined && (value !== '' || !form.startsWith(':'))
  if (form.endsWith('+')) return isThere ? other() : ''
  return isThere || !form.endsWith('-') ? (value ?? '') : other()
}

/** Where the brace ends that began before `from`; null where it does not. */
function closing(text: string, from: number): number | null {
  let depth = 1
  for (let at = from; at < text.length; at++) {
    if (text[at] === '{') depth++
    else if (text[at] === '}' && --depth === 0) return at
  }
  return null
}
