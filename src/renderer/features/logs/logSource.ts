// Streams a log into a buffer, and resumes where it stopped after a reconnect.
import type { Client } from '#shared/contract/index.ts'
import type { AppErrorData } from '#shared/errors.ts'
import type { LogQuery } from '#shared/contract/logs.ts'
import type { LogItem, LogLine } from '#shared/model/containers/logLine.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { errorData, waitForTransport } from '#api/keepStreamOpen.ts'
import { liveValue, type LiveValue } from '#api/liveValue.ts'
import type { TransportStatus } from '#api/transportStatus.ts'
import { compareTimestamps, LogBuffer, type DisplayLine } from './logBuffer.ts'
import type { LogRange } from './logRange.ts'

export type LogTarget = LogQuery['target']

type UnreadableService = Omit<Extract<LogItem, { kind: 'unreadable' }>, 'kind'>

export interface LogStatus {
  /** `reading` means that the history is loading. `ended` means that every task has stopped. */
  readonly state: 'reading' | 'live' | 'ended' | 'failed'
  readonly error: AppErrorData | null
  /** Informational messages that Swarmdeck sent along with the log lines, newest last. */
  readonly notes: readonly string[]
  /** All tasks that may have lines in this log, including stopped tasks, by ID. */
  readonly tasks: ReadonlyMap<string, Task>
  /** Services whose logging driver does not support reading. Each entry has an explanation and a fix command. */
  readonly unreadable: readonly UnreadableService[]
}

export interface LogSourceOptions {
  readonly logs: Client['logs']
  readonly transportStatus: LiveValue<TransportStatus>
  readonly connectionId: string
  readonly target: LogTarget
  readonly range: LogRange
}

const MAX_NOTES = 5
const YIELD_INTERVAL_MS = 8

export class LogSource {
  readonly buffer = new LogBuffer()
  readonly status = liveValue<LogStatus>({
    state: 'reading',
    error: null,
    notes: [],
    tasks: new Map(),
    unreadable: [],
  })
  /** If the limit per task left out older lines, the time from which no line is missing. */
  completeFrom: number | null = null
  private readonly options: LogSourceOptions
  private sliceStart = 0
  private wasLive = false

  constructor(options: LogSourceOptions) {
    this.options = options
  }

  /** @returns a function that stops reading */
  start(): () => void {
    const controller = new AbortController()
    void this.keepReading(controller.signal)
    return () => controller.abort()
  }

  private async keepReading(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      try {
        await this.read(signal)
        if (!signal.aborted) this.updateStatus({ state: 'ended' })
        return
      } catch (error) {
        if (signal.aborted) return
        const cause = errorData(error)
        this.updateStatus({ state: 'failed', error: cause })
        if (cause.code !== 'rpc.disconnected') return
        // The RPC connection reconnects automatically. Wait for it, then resume after the last line received.
        await waitForTransport(this.options.transportStatus, signal)
        this.updateStatus({ state: 'reading', error: null })
      }
    }
  }

  private async read(signal: AbortSignal): Promise<void> {
    const { logs, connectionId, target, range } = this.options
    if (range.search !== undefined) {
      this.buffer.clear()
      const { holds, matchCase } = range.search
      const since = range.since === null ? {} : { since: range.since }
      const request = { connectionId, target, holds, matchCase, ...since }
      for await (const item of logs.search(request, { signal })) {
        if (signal.aborted) return
        this.handleItem(item, () => true)
        await this.yieldIfBusy()
      }
      return
    }
    const last = this.buffer.lines.at(-1)
    const positions = getReadPositions(this.buffer.lines)
    const bounds =
      last === undefined
        ? { tail: range.tail, ...(range.since === null ? {} : { since: range.since }) }
        : { tail: 'all' as const, since: getResumeTime(positions, last) }
    const isNew = createNewLineFilter(positions)
    this.updateStatus({ unreadable: [] })
    for await (const item of logs.read({ connectionId, target, follow: true, ...bounds }, { signal })) {
      if (signal.aborted) return
      this.handleItem(item, isNew)
      await this.yieldIfBusy()
    }
  }

  /** Yields to the event loop periodically, so that a burst of log lines cannot block input and rendering. */
  private async yieldIfBusy(): Promise<void> {
    if (performance.now() - this.sliceStart < YIELD_INTERVAL_MS) return
    await new Promise((resolve) => setTimeout(resolve))
    this.sliceStart = performance.now()
  }

  private handleItem(item: LogItem, isNew: (line: LogLine) => boolean): void {
    const { tasks, notes, unreadable } = this.status.get()
    if (item.kind === 'lines') {
      this.buffer.append(item.lines.filter(isNew))
      // If lines arrive from a service that was reported as unreadable, its logs are readable again.
      const stillUnreadable = unreadable.filter(({ serviceId }) =>
        item.lines.every((line) => line.serviceId !== serviceId),
      )
      if (stillUnreadable.length < unreadable.length) this.updateStatus({ unreadable: stillUnreadable })
    } else if (item.kind === 'live') {
      // Only the first read has a limit. After a reconnect, the buffer also contains live lines.
      if (!this.wasLive) this.completeFrom = findCompleteFrom(this.buffer.lines, this.options.range)
      this.wasLive = true
      this.updateStatus({ state: 'live' })
    } else if (item.kind === 'tasks')
      this.updateStatus({ tasks: new Map([...tasks, ...item.tasks.map((task) => [task.id, task] as const)]) })
    else if (item.kind === 'unreadable') this.updateStatus({ unreadable: [...unreadable, item] })
    else this.updateStatus({ notes: [...notes, item.text].slice(-MAX_NOTES) })
  }

  private updateStatus(change: Partial<LogStatus>): void {
    this.status.set({ ...this.status.get(), ...change })
  }
}

function findCompleteFrom(lines: readonly DisplayLine[], { tail }: LogRange): number | null {
  const starts = [...Map.groupBy(lines, ({ taskId }) => taskId).values()].flatMap((ofTask) =>
    tail !== 'all' && ofTask.length >= tail ? (ofTask[0]?.ms ?? []) : [],
  )
  return starts.length === 0 ? null : Math.max(...starts)
}

/**
 * Records how far a task's stdout or stderr has been read. It holds the latest timestamp and the lines
 * with that timestamp.
 */
interface ReadPosition {
  readonly at: string
  readonly texts: ReadonlySet<string>
}

const sourceOf = (line: LogLine): string => `${line.taskId} ${line.stream}`

/**
 * Finds the last line received from each task's stdout and stderr. One position for the whole log would not
 * work, because the nodes' clocks differ.
 */
function getReadPositions(lines: readonly LogLine[]): ReadonlyMap<string, ReadPosition> {
  const positions = new Map<string, { at: string; texts: Set<string> }>()
  for (const line of lines) {
    const source = sourceOf(line)
    const position = positions.get(source)
    const order = position === undefined ? 1 : compareTimestamps(line.at, position.at)
    if (order > 0) positions.set(source, { at: line.at, texts: new Set([line.text]) })
    else if (order === 0) position?.texts.add(line.text)
  }
  return positions
}

/** A resumed stream repeats some lines that were already received. The returned filter rejects these duplicates. */
function createNewLineFilter(positions: ReadonlyMap<string, ReadPosition>): (line: LogLine) => boolean {
  return (line) => {
    const position = positions.get(sourceOf(line))
    if (position === undefined) return true
    const order = compareTimestamps(line.at, position.at)
    return order > 0 || (order === 0 && !position.texts.has(line.text))
  }
}

/**
 * A task whose last line is this far behind the newest line has probably stopped, so `getResumeTime` ignores
 * it.
 */
const MAX_CLOCK_SKEW_MS = 300_000

/**
 * Returns the time from which to resume the log stream: the last timestamp of the task that is furthest
 * behind.
 */
function getResumeTime(positions: ReadonlyMap<string, ReadPosition>, newest: DisplayLine): string {
  const bound = new Date(newest.ms - MAX_CLOCK_SKEW_MS).toISOString()
  const oldest = [...positions.values()]
    .map(({ at }) => at)
    .filter((at) => compareTimestamps(at, bound) > 0)
    .sort(compareTimestamps)[0]
  return oldest ?? newest.at
}
