// What was shown already. A log stream that is opened again repeats itself; within one task and stream the engine keeps
// the order, so the time of the newest line shown, and how many bear it, tell what is new.
import { stamp, type Line } from './lines.ts'

interface Newest {
  stamp: string
  count: number
}

export class SeenLines {
  readonly #newest = new Map<string, Newest>()
  readonly #floors = new Map<string, string>()
  readonly #floor: string

  /** @param since lines of any task older than this are not asked for; null for all */
  constructor(since: string | null) {
    this.#floor = since === null ? '' : stamp(since)
  }

  /** Lines of a task older than this were left out on purpose. */
  setFloor(taskId: string, at: string): void {
    this.#floors.set(taskId, stamp(at))
  }

  /** The newest line shown of a task, or null; as the engine stamps it. */
  newestOf(taskId: string): string | null {
    const stamps = ['stdout', 'stderr'].map((stream) => this.#newest.get(`${taskId}/${stream}`)?.stamp ?? '')
    const newest = stamps.sort().at(-1) ?? ''
    return newest === '' ? null : `${newest}Z`
  }

  /** Whether it was left out on purpose, so that it is not missing. */
  isOld(line: Line): boolean {
    return this.#isBefore(line.taskId, stamp(line.at))
  }

  #isBefore(taskId: string, at: string): boolean {
    return at < this.#floor || at < (this.#floors.get(taskId) ?? '')
  }

  /** A fresh pass over what may be a repetition. The answer tells of each line whether it is new, and notes it. */
  pass(): (line: Line) => boolean {
    const sources = new Map<string, Newest & { readonly key: string }>()
    /** Of the line before: most lines follow one of their own source. */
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
