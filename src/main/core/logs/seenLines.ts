// Deduplicates lines that a reopened log stream repeats. Docker preserves order within one task and stream, so it is
// enough to track the newest timestamp and the number of lines with that timestamp.
import { toSortKey, type Line } from './lineReader.ts'

interface Newest {
  stamp: string
  count: number
}

export class SeenLines {
  readonly #newest = new Map<string, Newest>()
  readonly #floors = new Map<string, string>()
  readonly #floor: string

  /** @param since older lines are excluded. Null includes all lines. */
  constructor(since: string | null) {
    this.#floor = since === null ? '' : toSortKey(since)
  }

  /** Excludes the task's lines before `at`. */
  setFloor(taskId: string, at: string): void {
    this.#floors.set(taskId, toSortKey(at))
  }

  /** The timestamp of the task's newest delivered line, in Docker's format. */
  newestOf(taskId: string): string | null {
    const stamps = ['stdout', 'stderr'].map((stream) => this.#newest.get(`${taskId}/${stream}`)?.stamp ?? '')
    const newest = stamps.sort().at(-1) ?? ''
    return newest === '' ? null : `${newest}Z`
  }

  /** Whether the line was excluded on purpose, and so does not count as missing. */
  isOld(line: Line): boolean {
    return this.#isBefore(line.taskId, toSortKey(line.at))
  }

  #isBefore(taskId: string, at: string): boolean {
    return at < this.#floor || at < (this.#floors.get(taskId) ?? '')
  }

  /** Create one filter per response. The filter records each line and returns whether it is new. */
  createFilter(): (line: Line) => boolean {
    const sources = new Map<string, Newest & { readonly key: string }>()
    /** Cached from the previous line, because consecutive lines usually have the same source. */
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
