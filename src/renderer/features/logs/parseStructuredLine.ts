// Parses structured log lines (JSON or logfmt) into a message and fields that can be shown as columns.
import type { DisplayLine } from './logBuffer.ts'

export interface LineFields {
  /** Null if the line has no message field. */
  readonly message: string | null
  /**
   * The value of a field such as `error` or `reason`. Null if the line has no such field, or if the message
   * already contains the value.
   */
  readonly cause: string | null
  /**
   * All fields except the time, level and message, which have their own columns. Nested keys are flattened, as
   * in `user.id`.
   */
  readonly fields: ReadonlyMap<string, string>
}

export interface LogColumn {
  readonly name: string
  /** A summary of the values: `502, 201, 200`, `3 to 25,012` or `15 values`. */
  readonly note: string
  /** The number of distinct values. */
  readonly distinct: number
  readonly isNumeric: boolean
  /** The column width in characters. */
  readonly width: number
}

const messageNames = ['msg', 'message', 'event', 'text', 'log']
const causeNames = ['error', 'err', 'exception', 'cause', 'reason'].flatMap((name) => [
  name,
  `${name}.message`,
])
const dedicatedFieldNames = new Set(
  ['time', 'ts', 'timestamp', '@timestamp', 'datetime', 't', 'level', 'lvl', 'severity', 'levelname'].concat(
    messageNames,
  ),
)
/** Columns are detected from this many recent lines. */
const SAMPLE_LINES = 500
const MAX_COLUMNS = 20
const MAX_FIELDS = 200
const MAX_WIDTH_CHARS = 26
const MAX_DEFAULT_COLUMNS = 4

const fieldCache = new WeakMap<DisplayLine, LineFields | null>()

/** Null for a line that is plain text. */
export function fieldsOf(line: DisplayLine): LineFields | null {
  const cached = fieldCache.get(line)
  if (cached !== undefined) return cached
  const fields = parse(line)
  fieldCache.set(line, fields)
  return fields
}

const signatureCache = new WeakMap<DisplayLine, string>()

/**
 * Returns a string that identifies an error or warning, so that repeated lines can be folded. Structured
 * lines are identified by their message and cause only. Returns null for other log levels.
 */
export function getErrorSignature(line: DisplayLine): string | null {
  if (!isErrorOrWarning(line)) return null
  const cached = signatureCache.get(line)
  if (cached !== undefined) return cached
  // Bypass the cache in `fieldsOf`. Caching the fields of up to 200,000 lines would use too much memory.
  const fields = parse(line)
  const signature =
    fields === null || fields.message === null ? line.text : `${fields.message}\n${fields.cause ?? ''}`
  signatureCache.set(line, signature)
  return signature
}

const isErrorOrWarning = ({ level }: Pick<DisplayLine, 'level'>): boolean =>
  level === 'error' || level === 'warn'

function parse(line: DisplayLine): LineFields | null {
  const { text, cut } = line
  if (cut) return null
  const all = text.startsWith('{') ? fromJson(text) : fromLogfmt(text)
  if (all === null || all.size === 0) return null
  const messageKey = messageNames.find((name) => all.has(name))
  const fields = new Map([...all].filter(([name]) => !dedicatedFieldNames.has(name.toLowerCase())))
  const message = messageKey === undefined ? null : (all.get(messageKey) ?? null)
  const cause = isErrorOrWarning(line)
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
  if (into.size >= MAX_FIELDS) return
  if (value === null || typeof value !== 'object' || Array.isArray(value)) {
    into.set(name, typeof value === 'string' ? value : JSON.stringify(value))
    return
  }
  for (const [key, each] of Object.entries(value)) flatten(each, name === '' ? key : `${name}.${key}`, into)
}

const logfmtPairPattern = /([A-Za-z_][\w.-]*)=("(?:[^"\\]|\\.)*"|[^\s"]*)(?:\s+|$)/y

/** Parses logfmt, such as `level=info msg="Configuration loaded"`. The whole line must be in that format. */
function fromLogfmt(text: string): Map<string, string> | null {
  const fields = new Map<string, string>()
  const end = text.trimEnd().length
  logfmtPairPattern.lastIndex = 0
  while (logfmtPairPattern.lastIndex < end) {
    const [, name, value] = logfmtPairPattern.exec(text) ?? []
    if (name === undefined || value === undefined || fields.size >= MAX_FIELDS) return null
    fields.set(name, value.startsWith('"') ? unquote(value) : value)
  }
  return fields.size < 2 ? null : fields
}

function unquote(value: string): string {
  try {
    return String(JSON.parse(value))
  } catch {
    return value.slice(1, -1)
  }
}

export interface LogColumns {
  /** Sorted by frequency, most common first. */
  readonly all: readonly LogColumn[]
  /** True if most lines are JSON or logfmt. Such a log is shown in columns by default. */
  readonly isStructured: boolean
}

export function detectColumns(lines: readonly DisplayLine[]): LogColumns {
  const values = new Map<string, Map<string, number>>()
  let sampledLines = 0
  let structuredLines = 0
  for (let index = lines.length - 1; index >= 0 && sampledLines < SAMPLE_LINES; index--) {
    const line = lines[index]
    // Skip the lines of a stack trace, because they are not separate log entries.
    if (line === undefined || line.frame) continue
    sampledLines += 1
    const fields = fieldsOf(line)
    if (fields === null) continue
    structuredLines += 1
    for (const [name, value] of fields.fields) {
      const counts = values.get(name) ?? new Map<string, number>()
      counts.set(value, (counts.get(value) ?? 0) + 1)
      values.set(name, counts)
    }
  }
  const linesWith = (name: string): number =>
    [...(values.get(name)?.values() ?? [])].reduce((sum, count) => sum + count, 0)
  const names = [...values.keys()]
    .map((name) => ({ name, lines: linesWith(name) }))
    .sort((a, b) => b.lines - a.lines || a.name.localeCompare(b.name, 'en'))
    .slice(0, MAX_COLUMNS)
  return {
    all: names.map(({ name }) => createColumn(name, [...(values.get(name)?.keys() ?? [])])),
    isStructured: structuredLines * 2 > sampledLines,
  }
}

function createColumn(name: string, values: readonly string[]): LogColumn {
  const isNumeric = values.every((value) => value !== '' && Number.isFinite(Number(value)))
  const longest = Math.max(name.length, ...values.map((value) => value.length))
  return {
    name,
    note: summarizeValues(values, isNumeric),
    distinct: values.length,
    isNumeric,
    width: Math.min(MAX_WIDTH_CHARS, longest),
  }
}

function summarizeValues(values: readonly string[], isNumeric: boolean): string {
  if (values.length <= 3) return values.join(', ')
  if (!isNumeric) return `${values.length} values`
  const numbers = values.map(Number)
  const format = (value: number): string => value.toLocaleString('en')
  return `${format(Math.min(...numbers))} to ${format(Math.max(...numbers))}`
}

/** Picks narrow columns whose values vary. */
export const pickDefaultColumns = (all: readonly LogColumn[]): readonly string[] =>
  all
    .filter(({ distinct, width }) => width < MAX_WIDTH_CHARS && distinct > 1)
    .slice(0, MAX_DEFAULT_COLUMNS)
    .map(({ name }) => name)

/** Detects columns as the log grows. Existing columns never move or shrink, so the layout stays stable. */
export class IncrementalColumns {
  #defaults: readonly string[] | null = null
  #isStructured = false
  #columnsByName = new Map<string, LogColumn>()

  update(lines: readonly DisplayLine[]): LogColumns & { readonly first: readonly string[] } {
    const detected = detectColumns(lines)
    if (lines.length === 0) {
      this.#defaults = null
      this.#columnsByName = new Map()
    } else if (this.#defaults === null && detected.all.length > 0) {
      this.#defaults = pickDefaultColumns(detected.all)
      this.#isStructured = detected.isStructured
    }
    for (const each of detected.all) {
      const previousColumn = this.#columnsByName.get(each.name)
      this.#columnsByName.set(each.name, { ...each, width: Math.max(each.width, previousColumn?.width ?? 0) })
    }
    return {
      all: [...this.#columnsByName.values()],
      isStructured: this.#isStructured,
      first: this.#defaults ?? [],
    }
  }
}
