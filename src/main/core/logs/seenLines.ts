// Deduplicates lines that a reopened log stream repeats. Docker preserves order within one task and stream, so it is
// enough to track the newest timestamp and the number of lines that have it.
import { stamp, type Line } from './lines.ts'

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
    this.#floor = since === null ? '' : stamp(since)
  }

  /** Excludes the task's lines before `at`. */
  setFloor(taskId: string, at: string): void {
    this.#floors.set(taskId, stamp(at))
  }

  /** The timestamp of the task's newest delivered line, in Docker's format. */
  newestOf(taskId: string): string | null {
    const stamps = ['stdout', 'stderr'].map((stream) => this.#newest.get(`${taskId}/${stream}`)?.stamp ?? '')
    const newest = stamps.sort().at(-1) ?? ''
    return newest === '' ? null : `${newest}Z`
  }

  /** Whether the line was excluded on purpose, and so does not count as missing. */
  isOld(line: Line): boolean {
    return this.#isBefore(line.taskId, stamp(line.at))
  }

  #isBefore(taskId: string, at: string): boolean {
    return at < this.#floor || at < (this.#floors.get(taskId) ?? '')
  }

  /** Create one filter per response. The filter records each line and returns whether it is new. */
  pass(): (line: Line) => boolean {
    const sources = new Map<string, Newest & { readonly key: string }>()
    /** Cached from the previous line, because consecutive lines usually have the same source. */
    let taskId = ''
    let stream = ''
    let here = { key: '', stamp: '', count: 0 }
    return (line) => {
      if (line.taskId !== taskId || line.stream !== stream || here.key === '') {
        ;({ taskId, stream } = line)
        const key = `${taskId}/${stream}`
        here = sources.get(key) ?? { key, stamp: '', count: 0 }
        sources.set(key, here)
      }
      const at = stamp(line.at)
      here.count = here.stamp === at ? here.count + 1 : 1
      here.stamp = at
      if (this.#isBefore(taskId, at)) return false
      const newest = this.#newest.get(here.key)
      if (newest === undefined) this.#newest.set(here.key, { stamp: at, count: here.count })
      else {
        if (at < newest.stamp || (at === newest.stamp && here.count <= newest.count)) return false
        newest.stamp = at
        newest.count = here.count
      }
      return true
    }
  }
}
