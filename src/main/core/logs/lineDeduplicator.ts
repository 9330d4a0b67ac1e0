// Drops the lines that Docker sends again when a log stream is reopened. Within a task's stdout or stderr,
// lines arrive in order. For each stream, it is therefore enough to track the newest timestamp and the number
// of lines with that timestamp.
import { toSortKey, type Line } from './lineReader.ts'

interface Newest {
  stamp: string
  count: number
}

export class LineDeduplicator {
  readonly #newest = new Map<string, Newest>()
  readonly #floors = new Map<string, string>()
  readonly #floor: string

  /** @param since lines older than this timestamp are dropped. Pass null to keep all lines. */
  constructor(since: string | null) {
    this.#floor = since === null ? '' : toSortKey(since)
  }

  /**
   * Sets a start time for one task. Filters from `createFilter` drop the task's lines from before that time.
   */
  setFloor(taskId: string, at: string): void {
    this.#floors.set(taskId, toSortKey(at))
  }

  /** The timestamp of the task's newest delivered line, in Docker's format. */
  newestOf(taskId: string): string | null {
    const stamps = ['stdout', 'stderr'].map((stream) => this.#newest.get(`${taskId}/${stream}`)?.stamp ?? '')
    const newest = stamps.sort().at(-1) ?? ''
    return newest === '' ? null : `${newest}Z`
  }

  /**
   * Whether the line is older than the requested range. Such a line is dropped on purpose and is not missing.
   */
  isOld(line: Line): boolean {
    return this.#isBefore(line.taskId, toSortKey(line.at))
  }

  #isBefore(taskId: string, at: string): boolean {
    return at < this.#floor || at < (this.#floors.get(taskId) ?? '')
  }

  /**
   * Returns a filter that records each line and reports whether it is new. Use one filter per Docker
   * response.
   */
  createFilter(): (line: Line) => boolean {
    const sources = new Map<string, Newest & { readonly key: string }>()
    /** Consecutive lines usually come from the same task and stream, so remember both to avoid a map lookup. */
    let taskId = ''
    let stream = ''
    let current = { key: '', stamp: '', count: 0 }
    return (line) => {
      if (line.taskId !== taskId || line.stream !== stream || current.key === '') {
        ;({ taskId, stream } = line)
        const key = `${taskId}/${stream}`
        current = sources.get(key) ?? { key, stamp: '', count: 0 }
        sources.set(key, current)
      }
      const at = toSortKey(line.at)
      current.count = current.stamp === at ? current.count + 1 : 1
      current.stamp = at
      if (this.#isBefore(taskId, at)) return false
      const newest = this.#newest.get(current.key)
      if (newest === undefined) this.#newest.set(current.key, { stamp: at, count: current.count })
      else {
        if (at < newest.stamp || (at === newest.stamp && current.count <= newest.count)) return false
        newest.stamp = at
        newest.count = current.count
      }
      return true
    }
  }
}
