// A bounded buffer of the latest log lines in time order, with counts by task, service and level.
import type { LogLine } from '#shared/model/containers/logLine.ts'
import { isTraceFrame, logLevel, type LogLevel } from '#shared/text/logLevel.ts'
import { renderTerminalLine, type TerminalLine } from '#shared/text/renderTerminalLine.ts'

export interface DisplayLine extends LogLine, Pick<TerminalLine, 'colors'> {
  /** A sequence number within the buffer. Used as the React key and to identify search matches. */
  readonly key: number
  readonly level: LogLevel
  /** Whether this line is a frame of a stack trace. The log view can fold such lines. */
  readonly frame: boolean
  /** The timestamp in epoch milliseconds. */
  readonly ms: number
}

/** Limits memory use. Above this limit, the oldest lines are dropped and the UI shows how many are missing. */
export const MAX_BUFFER_LINES = 200_000
/** Limits memory use for logs with very long lines. */
const MAX_BUFFER_CHARS = 50_000_000

/** The buffer changes in place and notifies subscribers once per batch, so a batch causes at most one render. */
export class LogBuffer {
  readonly lines: DisplayLine[] = []
  readonly byTask = new Map<string, number>()
  readonly byService = new Map<string, number>()
  readonly byLevel = new Map<LogLevel, number>()
  /** The number of lines that arrived out of order. */
  late = 0
  /** The number of old lines that were dropped. */
  dropped = 0
  version = 0
  private characters = 0
  private readonly listeners = new Set<() => void>()
  private readonly maxLines: number
  /** Lets all lines share one copy of each task, service and node ID, which saves memory. */
  private readonly ids = new Map<string, string>()
  private nextKey = 0

  constructor(maxLines: number = MAX_BUFFER_LINES) {
    this.maxLines = maxLines
  }

  /** Out-of-order lines are inserted by timestamp. */
  append(lines: readonly LogLine[]): void {
    for (const line of lines) this.insert(line)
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

  private insert(line: LogLine): void {
    const { text, colors } = renderTerminalLine(line.text)
    const displayLine: DisplayLine = {
      // Copying the fields one by one is faster than an object spread, which matters at 10,000 lines per
      // second.
      seq: line.seq,
      at: line.at,
      stream: line.stream,
      cut: line.cut,
      taskId: this.intern(line.taskId),
      serviceId: this.intern(line.serviceId),
      nodeId: this.intern(line.nodeId),
      text,
      colors,
      key: this.nextKey++,
      level: logLevel(text),
      frame: isTraceFrame(text),
      ms: Date.parse(line.at),
    }
    let index = this.lines.length
    while (index > 0 && isAfter(this.lines[index - 1], displayLine)) index--
    if (index === this.lines.length) this.lines.push(displayLine)
    else {
      this.late++
      this.lines.splice(index, 0, displayLine)
    }
    this.characters += text.length
    incrementCount(this.byTask, displayLine.taskId)
    incrementCount(this.byService, displayLine.serviceId)
    incrementCount(this.byLevel, displayLine.level)
  }

  private intern(id: string): string {
    const known = this.ids.get(id)
    if (known === undefined) this.ids.set(id, id)
    return known ?? id
  }

  private trim(): void {
    // Trim only when the buffer is 2% over its limit. Removing one line per append would shift the whole array
    // each time.
    if (this.lines.length <= this.maxLines * 1.02 && this.characters <= MAX_BUFFER_CHARS * 1.02) return
    let count = 0
    while (this.lines.length - count > this.maxLines || this.characters > MAX_BUFFER_CHARS) {
      const line = this.lines[count]
      if (line === undefined) break
      count += 1
      this.characters -= line.text.length
      decrementCount(this.byTask, line.taskId)
      decrementCount(this.byService, line.serviceId)
      decrementCount(this.byLevel, line.level)
    }
    this.lines.splice(0, count)
    this.dropped += count
  }

  private changed(): void {
    this.version++
    for (const listener of this.listeners) listener()
  }
}

/** Compares timestamps as text, because `Date` would lose the nanoseconds. */
function isAfter(earlier: DisplayLine | undefined, later: DisplayLine): boolean {
  return earlier !== undefined && compareTimestamps(earlier.at, later.at) > 0
}

/** Compares two RFC 3339 UTC timestamps of any precision. */
export function compareTimestamps(a: string, b: string): number {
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

const incrementCount = <K>(counts: Map<K, number>, key: K): void =>
  void counts.set(key, (counts.get(key) ?? 0) + 1)

function decrementCount<K>(counts: Map<K, number>, key: K): void {
  const left = (counts.get(key) ?? 0) - 1
  if (left > 0) counts.set(key, left)
  else counts.delete(key)
}
