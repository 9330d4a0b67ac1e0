// Which of the buffered lines are shown, and where the search hits are. Pure: the view only draws what this says.
import { cutMark } from '../../../shared/model/logLine.ts'
import { sayingOf } from './lineFields.ts'
import type { ShownLine } from './logBuffer.ts'
import type { LogLevel } from '../../../shared/text/logLevel.ts'
import type { Hits } from './searchHits.ts'

export interface LogFilter {
  /** What the search found, by the key of the line. */
  readonly hits: ReadonlyMap<number, Hits>
  /** Hides lines without a hit. */
  readonly onlyHits: boolean
  /** Only lines of these levels, with their stack traces; empty: all. */
  readonly levels: ReadonlySet<LogLevel>
  /** Ids of tasks and services to hide. */
  readonly hidden: ReadonlySet<string>
  /** Folds stack traces, and errors and warnings that repeat the one before. */
  readonly foldTraces: boolean
  /** Traces and repeats that the user opened, by the key of their first line. */
  readonly opened: ReadonlySet<number>
  /** Only lines of this span of milliseconds since 1970; null: all. */
  readonly span: { readonly from: number; readonly to: number } | null
}

export interface LogRow {
  readonly line: ShownLine
  /** Frames folded into this row; 0 where none are. */
  readonly folded: number
  /** Lines after it that say the same, folded into this row. */
  readonly repeats: number
}

export interface LogView {
  readonly rows: readonly LogRow[]
  /** Indexes into rows. */
  readonly hits: readonly number[]
  /** How many lines they are, with those that are folded. */
  readonly lines: number
}

/** One frame of a folded trace stays in sight; the rest are counted behind it. */
const framesInSight = 1

/** The levels to show after a click on one: only it, or all again; with a key held it is added or taken out. */
export function chosenLevels(
  before: ReadonlySet<LogLevel>,
  level: LogLevel,
  adds: boolean,
): ReadonlySet<LogLevel> {
  if (!adds) return before.size === 1 && before.has(level) ? new Set() : new Set([level])
  const next = new Set(before)
  if (!next.delete(level)) next.add(level)
  return next
}

/** Applies the filter to the buffered lines. */
export const logView = (lines: readonly ShownLine[], filter: LogFilter): LogView =>
  new GrowingView().of(lines, filter)

/** The view of lines that grow: with the same filter, only those that are new are looked at. */
export class GrowingView {
  #lines: readonly ShownLine[] = []
  #filter: LogFilter | null = null
  #rows: LogRow[] = []
  #hits: number[] = []
  /** Lines in these rows, folded ones too. */
  #count = 0
  /** Key of the first of the lines that say the same at the end. */
  #run = -1
  /** Lines of several tasks are interleaved, so each task has its own trace under way. */
  #traces = new Map<string, { head: number; frames: number; row: number; hidden: boolean }>()

  of(lines: readonly ShownLine[], filter: LogFilter): LogView {
    const dropped = filter === this.#filter ? droppedSince(this.#lines, lines) : null
    if (dropped !== null) this.#drop(dropped)
    else {
      this.#lines = []
      this.#rows = []
      this.#hits = []
      this.#count = 0
      this.#traces = new Map()
    }
    this.#filter = filter
    for (let index = this.#lines.length - (dropped ?? 0); index < lines.length; index++) {
      const line = lines[index]
      if (line !== undefined) this.#add(line, filter)
    }
    this.#lines = lines
    return { rows: [...this.#rows], hits: [...this.#hits], lines: this.#count }
  }

  /** Takes out the rows of the oldest lines. */
  #drop(count: number): void {
    let gone = 0
    for (let index = 0; index < count; index++) if (this.#rows[gone]?.line === this.#lines[index]) gone++
    if (gone === 0) return
    for (const { folded, repeats } of this.#rows.splice(0, gone)) this.#count -= 1 + folded + repeats
    this.#hits = this.#hits.filter((row) => row >= gone).map((row) => row - gone)
    for (const trace of this.#traces.values()) trace.row -= gone
  }

  #add(line: ShownLine, filter: LogFilter): void {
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
      const isRepeat = last !== undefined && saysTheSame(last.line, line)
      if (!isRepeat) this.#run = line.key
      if (
        isRepeat &&
        filter.foldTraces &&
        !filter.opened.has(this.#run) &&
        !hit &&
        !filter.hits.has(last.line.key)
      ) {
        rows[rows.length - 1] = { ...last, repeats: last.repeats + 1 }
        this.#count++
        this.#traces.set(line.taskId, { head: line.key, frames: 0, row: rows.length - 1, hidden })
        return
      }
    } else {
      if (trace.hidden) return
      trace.frames++
      const fold = filter.foldTraces && trace.frames > framesInSight && !filter.opened.has(trace.head) && !hit
      const row = rows[trace.row]
      if (fold && row !== undefined) {
        rows[trace.row] = { ...row, folded: row.folded + 1 }
        this.#count++
        return
      }
      trace.row = rows.length
    }
    if (hit) this.#hits.push(rows.length)
    rows.push({ line, folded: 0, repeats: 0 })
    this.#count++
  }
}

/** Whether an error or a warning repeats the one before. */
function saysTheSame(before: ShownLine, line: ShownLine): boolean {
  if (before.frame || before.level !== line.level || before.serviceId !== line.serviceId) return false
  const saying = sayingOf(line)
  return saying !== null && saying === sayingOf(before)
}

/**
 * How many of the oldest lines were dropped, where new ones were only added at the end; null where others are missing or some
 * were put in between.
 */
export function droppedSince(before: readonly ShownLine[], now: readonly ShownLine[]): number | null {
  const [first] = now
  if (before.length === 0) return 0
  const dropped = first === undefined ? -1 : before.indexOf(first)
  return dropped >= 0 && now[before.length - 1 - dropped] === before.at(-1) ? dropped : null
}

/**
 * The text of a download: the lines that the filter lets through, folded frames too, one line each: stamp, task, stream
 * and text, tab-separated.
 */
export function logText(
  lines: readonly ShownLine[],
  filter: LogFilter,
  taskName: (taskId: string) => string,
): string {
  return logView(lines, { ...filter, foldTraces: false })
    .rows.map(({ line }) => `${line.at}\t${taskName(line.taskId)}\t${line.stream}\t${wholeText(line)}\n`)
    .join('')
}

/** The text to take along: where it was cut, that is said. */
export const wholeText = (line: ShownLine): string => (line.cut ? line.text + cutMark : line.text)

export interface LinePart {
  readonly text: string
  readonly hit: boolean
  /** Where it begins. */
  readonly from: number
}

/** Splits a line around its hits, for marking. @param text the line or its beginning */
export function splitHits(text: string, hits: Hits): readonly LinePart[] {
  const parts: LinePart[] = []
  let at = 0
  for (let index = 0; index < hits.length; index += 2) {
    const from = hits[index] ?? 0
    if (from >= text.length) break
    const to = hits[index + 1] ?? from
    if (from > at) parts.push({ text: text.slice(at, from), hit: false, from: at })
    parts.push({ text: text.slice(from, to), hit: true, from })
    at = to
  }
  if (at < text.length) parts.push({ text: text.slice(at), hit: false, from: at })
  return parts
}

/** Splits a text around these others, for marking what a search found elsewhere in its line. */
export function splitTexts(text: string, found: ReadonlySet<string>): readonly LinePart[] {
  const hits: number[] = []
  for (let at = 0; found.size > 0 && at < text.length;) {
    const [next] = [...found]
      .map((each) => ({ from: text.indexOf(each, at), to: text.indexOf(each, at) + each.length }))
      .filter(({ from, to }) => from >= 0 && to > from)
      .sort((a, b) => a.from - b.from || b.to - a.to)
    if (next === undefined) break
    hits.push(next.from, next.to)
    at = next.to
  }
  return splitHits(text, hits)
}
