// Briefly holds live log lines so that lines from several nodes come out in time order. The buffer is bounded: writers
// wait while it is full, which applies backpressure to Docker.
import { Pulse } from '../jobs/pulse.ts'
import { stamp, type Line } from './lines.ts'

export interface Arrived {
  readonly line: Line
  readonly stamp: string
  /** The arrival time, in epoch milliseconds on the local clock. */
  readonly at: number
}

/** How long a line waits for earlier lines from other nodes. */
const lateness = 250
/** Each take scans the whole buffer and sends a message to the client, so takes are throttled. */
const apart = 50
const capacity = 4_000
const heaviest = 16_000_000

export class LineWindow {
  #lines: Arrived[] = []
  #weight = 0
  #closed = false
  /** From `performance.now()`, which is monotonic. */
  #takenAt = 0
  readonly #filled = new Pulse()
  #waiting: (() => void)[] = []

  /** Waits while the buffer is full. */
  async put(line: Line, signal: AbortSignal): Promise<void> {
    while (this.#isFull && !signal.aborted) await this.#room(signal)
    this.#lines.push({ line, stamp: stamp(line.at), at: Date.now() })
    this.#weight += line.text.length
    if (this.#lines.length === 1 || this.#isFull) this.#filled.beat()
  }

  get #isFull(): boolean {
    return this.#lines.length >= capacity || this.#weight >= heaviest
  }

  /** Releases the remaining lines without delay. */
  close(): void {
    this.#closed = true
    this.#filled.beat()
  }

  /** Makes a waiting `take` return, so that its caller can handle other events. */
  nudge(): void {
    this.#filled.beat()
  }

  /** Returns the next lines in order. The result may be empty after `wake`, and is null once closed and drained. */
  async take(signal: AbortSignal): Promise<Line[] | null> {
    const [oldest] = this.#lines
    if (oldest === undefined) {
      if (this.#closed) return null
      await this.#filled.wait(60_000, signal)
      return []
    }
    const wait = Math.max(oldest.at + lateness - Date.now(), this.#takenAt + apart - performance.now())
    if (wait > 0 && !this.#closed && !this.#isFull) await this.#filled.wait(wait, signal)
    return this.#ripe()
  }

  #ripe(): Line[] {
    this.#takenAt = performance.now()
    const all = this.#closed || this.#isFull
    const { ripe, unripe } = splitRipe(this.#lines, all ? Infinity : Date.now() - lateness)
    this.#lines = unripe
    for (const line of ripe) this.#weight -= line.text.length
    const waiting = this.#waiting
    this.#waiting = []
    for (const go of waiting) go()
    return ripe
  }

  #room(signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const go = (): void => {
        signal.removeEventListener('abort', go)
        resolve()
      }
      this.#waiting.push(go)
      signal.addEventListener('abort', go)
    })
  }
}

/** A line is ready if it has waited long enough, or is older than a line that has. Ready lines are sorted. */
export function splitRipe(lines: readonly Arrived[], before: number): { ripe: Line[]; unripe: Arrived[] } {
  let edge = ''
  for (const each of lines) if (each.at <= before && each.stamp > edge) edge = each.stamp
  const ripe = lines.filter((each) => each.at <= before || each.stamp <= edge)
  const unripe = lines.filter((each) => each.at > before && each.stamp > edge)
  ripe.sort((a, b) => (a.stamp < b.stamp ? -1 : a.stamp > b.stamp ? 1 : 0))
  return { ripe: ripe.map((each) => each.line), unripe }
}
