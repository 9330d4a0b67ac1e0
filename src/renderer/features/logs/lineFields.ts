// Parses structured log lines (JSON or logfmt) into a message and fields that can be shown as columns.
import type { ShownLine } from './logBuffer.ts'

export interface LineFields {
  /** Null if the line has no message field. */
  readonly message: string | null
  /** The cause of an error or warning, if a field has it and the message does not repeat it. */
  readonly cause: string | null
  /** Nested keys are flattened, as in `user.id`. Excludes the time and level, which have dedicated columns. */
  readonly fields: ReadonlyMap<string, string>
}

export interface LogColumn {
  readonly name: string
  /** A summary of the values: `502, 201, 200`, `3 to 25,012` or `15 values`. */
  readonly note: string
  /** The number of distinct values. */
  readonly distinct: number
  readonly isNumeric: boolean
  /** In characters. */
  readonly width: number
}

const messageNames = ['msg', 'message', 'event', 'text', 'log']
const causeNames = ['error', 'err', 'exception', 'cause', 'reason'].flatMap((name) => [
  name,
  `${name}.message`,
])
const shownElsewhere = new Set(
  ['time', 'ts', 'timestamp', '@timestamp', 'datetime', 't', 'level', 'lvl', 'severity', 'levelname'].concat(
    messageNames,
  ),
)
/** Columns are detected from this many recent lines. */
const looksAt = 500
const mostColumns = 20
const mostFields = 200
const widest = 26
const byItself = 4

const read = new WeakMap<ShownLine, LineFields | null>()

/** Null for a line that is plain text. */
export function fieldsOf(line: ShownLine): LineFields | null {
  const known = read.get(line)
  if (known !== undefined) return known
  const fields = parse(line)
  read.set(line, fields)
  return fields
}

const sayings = new WeakMap<ShownLine, string>()

/** Identifies repeats of an error or warning, ignoring varying fields such as the time. Null for other levels. */
export function sayingOf(line: ShownLine): string | null {
  if (!isTrouble(line)) return null
  const known = sayings.get(line)
  if (known !== undefined) return known
  // Bypasses the field cache, which would be too large for 200,000 lines.
  const fields = parse(line)
  const saying =
    fields === null || fields.message === null ? line.text : `${fields.message}\n${fields.cause ?? ''}`
  sayings.set(line, saying)
  return saying
}

const isTrouble = ({ level }: Pick<ShownLine, 'level'>): boolean => level === 'error' || level === 'warn'

function parse(line: ShownLine): LineFields | null {
  const { text, cut } = line
  if (cut) return null
  const all = text.startsWith('{') ? fromJson(text) : fromPairs(text)
  if (all === null || all.size === 0) return null
  const named = messageNames.find((name) => all.has(name))
  const fields = new Map([...all].filter(([name]) => !shownElsewhere.has(name.toLowerCase())))
  const message = named === undefined ? null : (all.get(named) ?? null)
  const cause = isTrouble(line)
    ? causeNames.map((name) => all.get(name)).find((value) => value !== undefined && value !== '')
    : undefined
  return { message, cause: cause === undefined || message?.includes(cause) ? null : cause, fields }
}

function fromJson(text: string): Map<string, string> | null {
  try {
    const fields = new Map<string, string>()
    flatten(JSON.parse(text), '', fields)
    return fields
  } catch {
    return null
  }
}

function flatten(value: unknown, name: string, into: Map<string, string>): void {
  if (into.size >= mostFields) return
  if (value === null || typeof value !== 'object' || Array.isArray(value)) {
    into.set(name, typeof value === 'string' ? value : JSON.stringify(value))
    return
  }
  for (const [key, each] of Object.entries(value)) flatten(each, name === '' ? key : `${name}.${key}`, into)
}

const pair = /([A-Za-z_][\w.-]*)=("(?:[^"\\]|\\.)*"|[^\s"]*)(?:\s+|$)/y

/** Parses logfmt, such as `level=info msg="Configuration loaded"`. The whole line must be in that format. */
function fromPairs(text: string): Map<string, string> | null {
  const fields = new Map<string, string>()
  const end = text.trimEnd().length
  pair.lastIndex = 0
  while (pair.lastIndex < end) {
    const [, name, value] = pair.exec(text) ?? []
    if (name === undefined || value === undefined || fields.size >= mostFields) return null
    fields.set(name, value.startsWith('"') ? unquoted(value) : value)
  }
  return fields.size < 2 ? null : fields
}

function unquoted(value: string): string {
  try {
    return String(JSON.parse(value))
  } catch {
    return value.slice(1, -1)
  }
}

export interface LogColumns {
  /** Sorted by frequency, most common first. */
  readonly all: readonly LogColumn[]
  /** Whether most lines have fields. Columns are then enabled by default. */
  readonly isUsual: boolean
}

export function columnsOf(lines: readonly ShownLine[]): LogColumns {
  const values = new Map<string, Map<string, number>>()
  let counted = 0
  let withFields = 0
  for (let index = lines.length - 1; index >= 0 && counted < looksAt; index--) {
    const line = lines[index]
    // Stack frames belong to the preceding line.
    if (line === undefined || line.frame) continue
    counted += 1
    const fields = fieldsOf(line)
    if (fields === null) continue
    withFields += 1
    for (const [name, value] of fields.fields) {
      const ofName = values.get(name) ?? new Map<string, number>()
      ofName.set(value, (ofName.get(value) ?? 0) + 1)
      values.set(name, ofName)
    }
  }
  const linesWith = (name: string): number =>
    [...(values.get(name)?.values() ?? [])].reduce((sum, count) => sum + count, 0)
  const names = [...values.keys()]
    .map((name) => ({ name, lines: linesWith(name) }))
    .sort((a, b) => b.lines - a.lines || a.name.localeCompare(b.name, 'en'))
    .slice(0, mostColumns)
  return {
    all: names.map(({ name }) => column(name, [...(values.get(name)?.keys() ?? [])])),
    isUsual: withFields * 2 > counted,
  }
}

function column(name: string, values: readonly string[]): LogColumn {
  const isNumeric = values.every((value) => value !== '' && Number.isFinite(Number(value)))
  const longest = Math.max(name.length, ...values.map((value) => value.length))
  return {
    name,
    note: noteOf(values, isNumeric),
    distinct: values.length,
    isNumeric,
    width: Math.min(widest, longest),
  }
}

function noteOf(values: readonly string[], isNumeric: boolean): string {
  if (values.length <= 3) return values.join(', ')
  if (!isNumeric) return `${values.length} values`
  const numbers = values.map(Number)
  const format = (value: number): string => value.toLocaleString('en')
  return `${format(Math.min(...numbers))} to ${format(Math.max(...numbers))}`
}

/** Picks narrow columns whose values vary. */
export const firstColumns = (all: readonly LogColumn[]): readonly string[] =>
  all
    .filter(({ distinct, width }) => width < widest && distinct > 1)
    .slice(0, byItself)
    .map(({ name }) => name)

/** Keeps the layout stable as the log grows: columns never move or shrink. */
export class GrowingColumns {
  #first: readonly string[] | null = null
  #isUsual = false
  #known = new Map<string, LogColumn>()

  of(lines: readonly ShownLine[]): LogColumns & { readonly first: readonly string[] } {
    const now = columnsOf(lines)
    if (lines.length === 0) {
      this.#first = null
      this.#known = new Map()
    } else if (this.#first === null && now.all.length > 0) {
      this.#first = firstColumns(now.all)
      this.#isUsual = now.isUsual
    }
    for (const each of now.all) {
      const before = this.#known.get(each.name)
      this.#known.set(each.name, { ...each, width: Math.max(each.width, before?.width ?? 0) })
    }
    return { all: [...this.#known.values()], isUsual: this.#isUsual, first: this.#first ?? [] }
  }
}
