// What the log view holds: the newest lines of one stream in time order, counted by task, service and level, bounded.
import type { LogLine } from '../../../shared/model/logLine.ts'
import { isTraceFrame, logLevel, type LogLevel } from '../../../shared/text/logLevel.ts'
import { terminalLine, type TerminalLine } from '../../../shared/text/terminalLine.ts'

export interface ShownLine extends LogLine, Pick<TerminalLine, 'colours'> {
  /** Grows by one a line within one buffer; the key for lists and what a hit points to. */
  readonly key: number
  readonly level: LogLevel
  /** Goes on from the line before it (a stack trace) and may be folded into it. */
  readonly frame: boolean
  /** Milliseconds since 1970, for the histogram. */
  readonly ms: number
}

/** More than this many lines would cost memory without helping anybody read; the oldest go first, and it is said. */
export const keptLines = 200_000
/** Characters, for logs with very long lines. */
const keptCharacters = 50_000_000

/** A mutable buffer with a version, so that a view subscribes once and thousands of lines a second cost one render. */
export class LogBuffer {
  readonly lines: ShownLine[] = []
  readonly byTask = new Map<string, number>()
  readonly byService = new Map<string, number>()
  readonly byLevel = new Map<LogLevel, number>()
  /** Lines that came after a later one and were put in their place. */
  late = 0
  /** Oldest lines that were let go. */
  dropped = 0
  version = 0
  private characters = 0
  private readonly listeners = new Set<() => void>()
  private readonly kept: number
  /** Each line comes with strings of its own for the same few ids: one of each is kept. */
  private readonly ids = new Map<string, string>()
  private nextKey = 0

  constructor(kept: number = keptLines) {
    this.kept = kept
  }

  /** Adds lines; those that are older than what stands are put where their time stamp belongs. */
  append(lines: readonly LogLine[]): void {
    for (const line of lines) this.place(line)
    this.trim()
    this.changed()
  }

  clear(): void {
    this.lines.length = 0
    this.byTask.clear()
    this.byService.clear()
    this.byLevel.clear()
    this.late = 0
    this.dropped = 0
    this.characters = 0
    this.changed()
  }

  readonly subscribe = (listener: () => void): (() => void) => {
    this.listeners.add(listener)
    return () => this.listeners.delete(listener)
  }

  private place(line: LogLine): void {
    const { text, colours } = terminalLine(line.text)
    const shown: ShownLine = {
      // One by one: a spread is slower, and ten thousand lines may come each second.
      seq: line.seq,
      at: line.at,
      stream: line.stream,
      cut: line.cut,
      taskId: this.oneOf(line.taskId),
      serviceId: this.oneOf(line.serviceId),
      nodeId: this.oneOf(line.nodeId),
      text,
      colours,
      key: this.nextKey++,
      level: logLevel(text),
      frame: isTraceFrame(text),
      ms: Date.parse(line.at),
    }
    let index = this.lines.length
    while (index > 0 && isAfter(this.lines[index - 1], shown)) index--
    if (index === this.lines.length) this.lines.push(shown)
    else {
      this.late++
      this.lines.splice(index, 0, shown)
    }
    this.characters += text.length
    increase(this.byTask, shown.taskId)
    increase(this.byService, shown.serviceId)
    increase(this.byLevel, shown.level)
  }

  private oneOf(id: string): string {
    const known = this.ids.get(id)
    if (known === undefined) this.ids.set(id, id)
    return known ?? id
  }

  private trim(): void {
    // A fiftieth at a time: cutting one line off the front for each new one would move the whole array every time.
    if (this.lines.length <= this.kept * 1.02 && this.characters <= keptCharacters * 1.02) return
    let count = 0
    while (this.lines.length - count > this.kept || this.characters > keptCharacters) {
      const line = this.lines[count]
      if (line === undefined) break
      count += 1
      this.characters -= line.text.length
      decrease(this.byTask, line.taskId)
      decrease(this.byService, line.serviceId)
      decrease(this.byLevel, line.level)
    }
    this.lines.splice(0, count)
    this.dropped += count
  }

  private changed(): void {
    this.version++
    for (const listener of this.listeners) listener()
  }
}

/** Nanosecond stamps of one length compare as text; that keeps what a Date would round away. */
function isAfter(earlier: ShownLine | undefined, later: ShownLine): boolean {
  return earlier !== undefined && compareStamps(earlier.at, later.at) > 0
}

/** Compares two RFC 3339 UTC stamps with any number of fraction digits. */
export function compareStamps(a: string, b: string): number {
  if (a.length === b.length) return a === b ? 0 : a < b ? -1 : 1
  const [secondsA = '', fractionA = ''] = a.replace(/Z$/, '').split('.')
  const [secondsB = '', fractionB = ''] = b.replace(/Z$/, '').split('.')
  if (secondsA !== secondsB) return secondsA < secondsB ? -1 : 1
  const width = Math.max(fractionA.length, fractionB.length)
  const left = fractionA.padEnd(width, '0')
  const right = fractionB.padEnd(width, '0')
  if (left === right) return 0
  return left < right ? -1 : 1
}

const increase = <K>(counts: Map<K, number>, key: K): void => void counts.set(key, (counts.get(key) ?? 0) + 1)

function decrease<K>(counts: Map<K, number>, key: K): void {
  const left = (counts.get(key) ?? 0) - 1
  if (left > 0) counts.set(key, left)
  else counts.delete(key)
}
