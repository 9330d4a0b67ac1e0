// Streams a log into a buffer, and resumes where it stopped after a reconnect.
import type { Client } from '../../../shared/contract/index.ts'
import type { AppErrorData } from '../../../shared/errors.ts'
import type { LogQuery } from '../../../shared/contract/logs.ts'
import type { LogItem, LogLine } from '../../../shared/model/logLine.ts'
import type { Task } from '../../../shared/model/task.ts'
import { errorData, wireOpen } from '../../api/followStream.ts'
import { liveValue, type LiveValue } from '../../api/liveValue.ts'
import type { WireStatus } from '../../api/wireStatus.ts'
import { compareStamps, LogBuffer, type ShownLine } from './logBuffer.ts'
import type { LogRange } from './logRange.ts'

export type LogTarget = LogQuery['target']

type Unreadable = Omit<Extract<LogItem, { kind: 'unreadable' }>, 'kind'>

export interface LogStatus {
  /** `reading` means that the history is loading. `ended` means that every task has stopped. */
  readonly state: 'reading' | 'live' | 'ended' | 'failed'
  readonly error: AppErrorData | null
  /** Notices from the stream, newest last. */
  readonly notes: readonly string[]
  /** All tasks that may have lines in this log, including stopped tasks, by ID. */
  readonly tasks: ReadonlyMap<string, Task>
  /** Services whose log driver cannot be read, each with an explanation and a command that fixes it. */
  readonly unreadable: readonly Unreadable[]
}

export interface LogSourceOptions {
  readonly logs: Client['logs']
  readonly wire: LiveValue<WireStatus>
  readonly connectionId: string
  readonly target: LogTarget
  readonly range: LogRange
}

const keptNotes = 5
const turnMs = 8

export class LogSource {
  readonly buffer = new LogBuffer()
  readonly status = liveValue<LogStatus>({
    state: 'reading',
    error: null,
    notes: [],
    tasks: new Map(),
    unreadable: [],
  })
  private readonly options: LogSourceOptions
  private turnBegan = 0

  constructor(options: LogSourceOptions) {
    this.options = options
  }

  /** @returns a function that stops reading */
  start(): () => void {
    const stop = new AbortController()
    void this.keepReading(stop.signal)
    return () => stop.abort()
  }

  private async keepReading(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      try {
        await this.read(signal)
        if (!signal.aborted) this.tell({ state: 'ended' })
        return
      } catch (error) {
        if (signal.aborted) return
        const cause = errorData(error)
        this.tell({ state: 'failed', error: cause })
        if (cause.code !== 'rpc.disconnected') return
        // The transport reconnects automatically. Reading then resumes after the last line.
        await wireOpen(this.options.wire, signal)
        this.tell({ state: 'reading', error: null })
      }
    }
  }

  private async read(signal: AbortSignal): Promise<void> {
    const { logs, connectionId, target, range } = this.options
    if (range.found !== undefined) {
      this.buffer.clear()
      const { holds, matchCase } = range.found
      const since = range.since === null ? {} : { since: range.since }
      const question = { connectionId, target, holds, matchCase, ...since }
      for await (const item of logs.search(question, { signal })) {
        if (signal.aborted) return
        this.take(item, () => true)
        await this.rest()
      }
      return
    }
    const last = this.buffer.lines.at(-1)
    const standing = standingOf(this.buffer.lines)
    const bounds =
      last === undefined
        ? { tail: range.tail, ...(range.since === null ? {} : { since: range.since }) }
        : { tail: 'all' as const, since: resumeFrom(standing, last) }
    const isNew = isNewTo(standing)
    this.tell({ unreadable: [] })
    for await (const item of logs.read({ connectionId, target, follow: true, ...bounds }, { signal })) {
      if (signal.aborted) return
      this.take(item, isNew)
      await this.rest()
    }
  }

  /** Yields during bursts so that input and rendering are not blocked. */
  private async rest(): Promise<void> {
    if (performance.now() - this.turnBegan < turnMs) return
    await new Promise((resolve) => setTimeout(resolve))
    this.turnBegan = performance.now()
  }

  private take(item: LogItem, isNew: (line: LogLine) => boolean): void {
    const { tasks, notes, unreadable } = this.status.get()
    if (item.kind === 'lines') {
      this.buffer.append(item.lines.filter(isNew))
      // A service that produces lines is readable again.
      const left = unreadable.filter(({ serviceId }) =>
        item.lines.every((line) => line.serviceId !== serviceId),
      )
      if (left.length < unreadable.length) this.tell({ unreadable: left })
    } else if (item.kind === 'live') this.tell({ state: 'live' })
    else if (item.kind === 'tasks')
      this.tell({ tasks: new Map([...tasks, ...item.tasks.map((task) => [task.id, task] as const)]) })
    else if (item.kind === 'unreadable') this.tell({ unreadable: [...unreadable, item] })
    else this.tell({ notes: [...notes, item.text].slice(-keptNotes) })
  }

  private tell(change: Partial<LogStatus>): void {
    this.status.set({ ...this.status.get(), ...change })
  }
}

/** The read position in one task's stdout or stderr: the newest timestamp and the lines that have it. */
interface Standing {
  readonly at: string
  readonly texts: ReadonlySet<string>
}

const sourceOf = (line: LogLine): string => `${line.taskId} ${line.stream}`

/** Node clocks differ, so the position is tracked per task and stream. */
function standingOf(lines: readonly LogLine[]): ReadonlyMap<string, Standing> {
  const standing = new Map<string, { at: string; texts: Set<string> }>()
  for (const line of lines) {
    const source = sourceOf(line)
    const known = standing.get(source)
    const order = known === undefined ? 1 : compareStamps(line.at, known.at)
    if (order > 0) standing.set(source, { at: line.at, texts: new Set([line.text]) })
    else if (order === 0) known?.texts.add(line.text)
  }
  return standing
}

/** A resumed stream repeats lines, because `since` is inclusive and follows the slowest clock. */
function isNewTo(standing: ReadonlyMap<string, Standing>): (line: LogLine) => boolean {
  return (line) => {
    const known = standing.get(sourceOf(line))
    if (known === undefined) return true
    const order = compareStamps(line.at, known.at)
    return order > 0 || (order === 0 && !known.texts.has(line.text))
  }
}

/** Older positions are assumed to belong to stopped tasks rather than to slow clocks. */
const clockSlackMs = 300_000

/** Returns the oldest read position that is within the maximum clock skew. */
function resumeFrom(standing: ReadonlyMap<string, Standing>, newest: ShownLine): string {
  const bound = new Date(newest.ms - clockSlackMs).toISOString()
  const oldest = [...standing.values()]
    .map(({ at }) => at)
    .filter((at) => compareStamps(at, bound) > 0)
    .sort(compareStamps)[0]
  return oldest ?? newest.at
}
