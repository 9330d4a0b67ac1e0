// Applies filters, folding and search matches to the buffered lines to produce the rows to render.
import { truncationMarker } from '#shared/model/containers/logLine.ts'
import { getErrorSignature } from './parseStructuredLine.ts'
import type { DisplayLine } from './logBuffer.ts'
import type { LogLevel } from '#shared/text/logLevel.ts'
import type { Hits } from './searchHits.ts'

export interface LogFilter {
  /** The positions of the search matches in each line, indexed by the line's key. */
  readonly hits: ReadonlyMap<number, Hits>
  readonly onlyHits: boolean
  /** The log levels to show, or an empty set for all levels. A stack trace has the level of its first line. */
  readonly levels: ReadonlySet<LogLevel>
  /** The IDs of the tasks and services to hide. */
  readonly hidden: ReadonlySet<string>
  /** Folds stack traces and consecutive identical errors or warnings. */
  readonly foldTraces: boolean
  /**
   * Stack traces and groups of repeated lines that the user expanded, identified by their first line's key.
   */
  readonly opened: ReadonlySet<number>
  /** The time range to show, in epoch milliseconds. Null shows all lines. */
  readonly span: { readonly from: number; readonly to: number } | null
}

export interface LogRow {
  readonly line: DisplayLine
  /** The number of stack frames folded into this row. */
  readonly folded: number
  /** The number of repeated lines folded into this row. */
  readonly repeats: number
}

export interface LogView {
  readonly rows: readonly LogRow[]
  /** The indexes of the rows that match the search. */
  readonly hits: readonly number[]
  /** The number of lines, including folded lines. */
  readonly lines: number
}

/** The number of frames that a folded stack trace still shows. */
const VISIBLE_FRAMES = 1

/**
 * Clicking a log level shows only that level, and clicking it again shows all levels. A click with a
 * modifier key toggles just that level.
 */
export function selectLevel(
  previous: ReadonlySet<LogLevel>,
  level: LogLevel,
  isAdditive: boolean,
): ReadonlySet<LogLevel> {
  if (!isAdditive) return previous.size === 1 && previous.has(level) ? new Set() : new Set([level])
  const next = new Set(previous)
  if (!next.delete(level)) next.add(level)
  return next
}

/** Applies the filter to the buffered lines. */
export const buildLogView = (lines: readonly DisplayLine[], filter: LogFilter): LogView =>
  new IncrementalView().update(lines, filter)

/** Caches its rows between calls and filters only the new log lines. A changed filter rebuilds all rows. */
export class IncrementalView {
  #lines: readonly DisplayLine[] = []
  #filter: LogFilter | null = null
  #rows: LogRow[] = []
  #hits: number[] = []
  /** The number of lines, including folded lines. */
  #lineCount = 0
  /** The key of the first line in the current sequence of repeated lines. */
  #firstRepeatKey = -1
  /**
   * The stack trace that each task is currently logging. It is tracked per task, because lines from
   * different tasks are interleaved.
   */
  #traces = new Map<string, { head: number; frames: number; row: number; hidden: boolean }>()

  update(lines: readonly DisplayLine[], filter: LogFilter): LogView {
    const dropped = filter === this.#filter ? countDroppedLines(this.#lines, lines) : null
    if (dropped !== null) this.#drop(dropped)
    else {
      this.#lines = []
      this.#rows = []
      this.#hits = []
      this.#lineCount = 0
      this.#traces = new Map()
    }
    this.#filter = filter
    for (let index = this.#lines.length - (dropped ?? 0); index < lines.length; index++) {
      const line = lines[index]
      if (line !== undefined) this.#add(line, filter)
    }
    this.#lines = lines
    return { rows: [...this.#rows], hits: [...this.#hits], lines: this.#lineCount }
  }

  /** Removes the rows for the oldest `count` lines. */
  #drop(count: number): void {
    let removedRows = 0
    for (let index = 0; index < count; index++)
      if (this.#rows[removedRows]?.line === this.#lines[index]) removedRows++
    if (removedRows === 0) return
    for (const { folded, repeats } of this.#rows.splice(0, removedRows))
      this.#lineCount -= 1 + folded + repeats
    this.#hits = this.#hits.filter((row) => row >= removedRows).map((row) => row - removedRows)
    for (const trace of this.#traces.values()) trace.row -= removedRows
  }

  #add(line: DisplayLine, filter: LogFilter): void {
    if (filter.hidden.has(line.taskId) || filter.hidden.has(line.serviceId)) return
    if (filter.span !== null && (line.ms < filter.span.from || line.ms >= filter.span.to)) return
    const hit = filter.hits.has(line.key)
    if (filter.onlyHits && !hit) return
    const rows = this.#rows
    const trace = line.frame ? this.#traces.get(line.taskId) : undefined
    if (trace === undefined) {
      const hidden = filter.levels.size > 0 && !filter.levels.has(line.level)
      this.#traces.set(line.taskId, { head: line.key, frames: 0, row: rows.length, hidden })
      if (hidden) return
      const last = rows.at(-1)
      const isRepeat = last !== undefined && isRepeatedError(last.line, line)
      if (!isRepeat) this.#firstRepeatKey = line.key
      if (
        isRepeat &&
        filter.foldTraces &&
        !filter.opened.has(this.#firstRepeatKey) &&
        !hit &&
        !filter.hits.has(last.line.key)
      ) {
        rows[rows.length - 1] = { ...last, repeats: last.repeats + 1 }
        this.#lineCount++
        this.#traces.set(line.taskId, { head: line.key, frames: 0, row: rows.length - 1, hidden })
        return
      }
    } else {
      if (trace.hidden) return
      trace.frames++
      const fold =
        filter.foldTraces && trace.frames > VISIBLE_FRAMES && !filter.opened.has(trace.head) && !hit
      const row = rows[trace.row]
      if (fold && row !== undefined) {
        rows[trace.row] = { ...row, folded: row.folded + 1 }
        this.#lineCount++
        return
      }
      trace.row = rows.length
    }
    if (hit) this.#hits.push(rows.length)
    rows.push({ line, folded: 0, repeats: 0 })
    this.#lineCount++
  }
}

function isRepeatedError(previous: DisplayLine, line: DisplayLine): boolean {
  if (previous.frame || previous.level !== line.level || previous.serviceId !== line.serviceId) return false
  const signature = getErrorSignature(line)
  return signature !== null && signature === getErrorSignature(previous)
}

/**
 * Returns how many lines were dropped from the start of the log. Returns null if the log changed in any
 * way other than dropping old lines and appending new ones.
 */
export function countDroppedLines(
  previous: readonly DisplayLine[],
  current: readonly DisplayLine[],
): number | null {
  const [first] = current
  if (previous.length === 0) return 0
  const dropped = first === undefined ? -1 : previous.indexOf(first)
  return dropped >= 0 && current[previous.length - 1 - dropped] === previous.at(-1) ? dropped : null
}

/**
 * Formats the filtered lines for download, including folded lines. Each line has the timestamp, task,
 * stream and text, separated by tabs.
 */
export function formatLogDownload(
  lines: readonly DisplayLine[],
  filter: LogFilter,
  taskName: (taskId: string) => string,
): string {
  return buildLogView(lines, { ...filter, foldTraces: false })
    .rows.map(({ line }) => `${line.at}\t${taskName(line.taskId)}\t${line.stream}\t${getExportText(line)}\n`)
    .join('')
}

/** The text for copying or downloading, with a marker if the line was truncated. */
export const getExportText = (line: DisplayLine): string =>
  line.cut ? line.text + truncationMarker : line.text

export interface LinePart {
  readonly text: string
  readonly hit: boolean
  /** The offset in the line. */
  readonly from: number
}

/**
 * Splits a line at its matches for highlighting.
 * @param text the line or a prefix of it
 */
export function splitHits(text: string, hits: Hits): readonly LinePart[] {
  const parts: LinePart[] = []
  let offset = 0
  for (let index = 0; index < hits.length; index += 2) {
    const from = hits[index] ?? 0
    if (from >= text.length) break
    const to = hits[index + 1] ?? from
    if (from > offset) parts.push({ text: text.slice(offset, from), hit: false, from: offset })
    parts.push({ text: text.slice(from, to), hit: true, from })
    offset = to
  }
  if (offset < text.length) parts.push({ text: text.slice(offset), hit: false, from: offset })
  return parts
}

/** Splits a field value at each occurrence of `matchedTexts`, so that search matches can be highlighted. */
export function splitTexts(text: string, matchedTexts: ReadonlySet<string>): readonly LinePart[] {
  const hits: number[] = []
  for (let offset = 0; matchedTexts.size > 0 && offset < text.length;) {
    const [next] = [...matchedTexts]
      .map((each) => ({ from: text.indexOf(each, offset), to: text.indexOf(each, offset) + each.length }))
      .filter(({ from, to }) => from >= 0 && to > from)
      .sort((a, b) => a.from - b.from || b.to - a.to)
    if (next === undefined) break
    hits.push(next.from, next.to)
    offset = next.to
  }
  return splitHits(text, hits)
}
