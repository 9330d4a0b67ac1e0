// Briefly holds live log lines so that lines from several nodes come out in time order. The buffer is
// bounded: writers wait while it is full, which applies backpressure to Docker.
import { WakeableTimer } from '../jobs/wakeableTimer.ts'
import { toSortKey, type Line } from './lineReader.ts'

export interface BufferedLine {
  readonly line: Line
  readonly stamp: string
  /** The arrival time, in epoch milliseconds on the local clock. */
  readonly at: number
}

/** How long a line waits for earlier lines from other nodes. */
const REORDER_DELAY_MS = 250
/** Throttles `take`, because each call scans the whole buffer and results in a message to the client. */
const MIN_TAKE_INTERVAL_MS = 50
const MAX_LINES = 4_000
const MAX_CHARS = 16_000_000

export class ReorderBuffer {
  #lines: BufferedLine[] = []
  #chars = 0
  #closed = false
  /** When lines were last taken from the buffer, as a `performance.now()` timestamp. */
  #takenAt = 0
  readonly #filled = new WakeableTimer()
  #waiting: (() => void)[] = []

  /** Waits while the buffer is full. */
  async put(line: Line, signal: AbortSignal): Promise<void> {
    while (this.#isFull && !signal.aborted) await this.#waitForSpace(signal)
    this.#lines.push({ line, stamp: toSortKey(line.at), at: Date.now() })
    this.#chars += line.text.length
    if (this.#lines.length === 1 || this.#isFull) this.#filled.wake()
  }

  get #isFull(): boolean {
    return this.#lines.length >= MAX_LINES || this.#chars >= MAX_CHARS
  }

  /** After this call, `take` returns the remaining lines without waiting for `REORDER_DELAY_MS`. */
  close(): void {
    this.#closed = true
    this.#filled.wake()
  }

  /** Makes a waiting `take` return, so that its caller can handle other events. */
  wake(): void {
    this.#filled.wake()
  }

  /**
   * Returns the next lines in order. The list may be empty after a call to `wake`. Returns null once the
   * buffer is closed and empty.
   */
  async take(signal: AbortSignal): Promise<Line[] | null> {
    const [oldest] = this.#lines
    if (oldest === undefined) {
      if (this.#closed) return null
      await this.#filled.wait(60_000, signal)
      return []
    }
    const wait = Math.max(
      oldest.at + REORDER_DELAY_MS - Date.now(),
      this.#takenAt + MIN_TAKE_INTERVAL_MS - performance.now(),
    )
    if (wait > 0 && !this.#closed && !this.#isFull) await this.#filled.wait(wait, signal)
    return this.#takeReady()
  }

  #takeReady(): Line[] {
    this.#takenAt = performance.now()
    const shouldFlush = this.#closed || this.#isFull
    const { ready, pending } = splitReady(this.#lines, shouldFlush ? Infinity : Date.now() - REORDER_DELAY_MS)
    this.#lines = pending
    for (const line of ready) this.#chars -= line.text.length
    const waiting = this.#waiting
    this.#waiting = []
    for (const resume of waiting) resume()
    return ready
  }

  #waitForSpace(signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const resume = (): void => {
        signal.removeEventListener('abort', resume)
        resolve()
      }
      this.#waiting.push(resume)
      signal.addEventListener('abort', resume)
    })
  }
}

/**
 * Splits the buffer into lines to send now (sorted) and lines that must wait. Every line that arrived by
 * `arrivalCutoff` is sent. A later arrival is sent too if holding it back would put the output out of order.
 */
export function splitReady(
  lines: readonly BufferedLine[],
  arrivalCutoff: number,
): { ready: Line[]; pending: BufferedLine[] } {
  let newestReadyKey = ''
  for (const each of lines)
    if (each.at <= arrivalCutoff && each.stamp > newestReadyKey) newestReadyKey = each.stamp
  const ready = lines.filter((each) => each.at <= arrivalCutoff || each.stamp <= newestReadyKey)
  const pending = lines.filter((each) => each.at > arrivalCutoff && each.stamp > newestReadyKey)
  ready.sort((a, b) => (a.stamp < b.stamp ? -1 : a.stamp > b.stamp ? 1 : 0))
  return { ready: ready.map((each) => each.line), pending }
}
