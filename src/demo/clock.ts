// The simulation's clock. Scheduled callbacks run in order when `advance` is called.

export interface Timer {
  readonly due: number
  readonly order: number
  run: (() => void) | null
}

export class Clock {
  readonly #speed: number
  readonly #heap: Timer[] = []
  #now: number
  #order = 0

  /**
   * @param now epoch milliseconds
   * @param speed a multiplier: 2 runs the simulation twice as fast
   */
  constructor(now: number, speed = 1) {
    this.#now = now
    this.#speed = speed
  }

  now(): number {
    return this.#now
  }

  /** RFC 3339 with nanoseconds, in Docker's format. The last six digits only make timestamps unique. */
  stamp(timeMs: number = this.#now): string {
    this.#order += 1
    const nanos = String((this.#order * 7919) % 1_000_000).padStart(6, '0')
    return new Date(timeMs).toISOString().replace('Z', `${nanos}Z`)
  }

  /** Schedules `run` to be called once, after `ms` milliseconds of simulated time. */
  after(ms: number, run: () => void): Timer {
    this.#order += 1
    const alarm: Timer = { due: this.#now + Math.max(0, ms) / this.#speed, order: this.#order, run }
    push(this.#heap, alarm)
    return alarm
  }

  cancel(alarm: Timer | null): void {
    if (alarm) alarm.run = null
  }

  /**
   * Runs every timer that is due by `now`. During each callback, the clock shows that timer's scheduled time.
   * The clock never moves backward.
   */
  advance(now: number): void {
    for (let first = this.#heap[0]; first && first.due <= now; first = this.#heap[0]) {
      pop(this.#heap)
      if (!first.run) continue
      this.#now = Math.max(this.#now, first.due)
      const run = first.run
      first.run = null
      run()
    }
    this.#now = Math.max(this.#now, now)
  }
}

function isDueBefore(left: Timer, right: Timer): boolean {
  return left.due < right.due || (left.due === right.due && left.order < right.order)
}

function push(heap: Timer[], alarm: Timer): void {
  heap.push(alarm)
  let index = heap.length - 1
  while (index > 0) {
    const parentIndex = (index - 1) >> 1
    const parent = heap[parentIndex]
    if (!parent || isDueBefore(parent, alarm)) break
    heap[index] = parent
    index = parentIndex
  }
  heap[index] = alarm
}

function pop(heap: Timer[]): void {
  const last = heap.pop()
  if (!last || heap.length === 0) return
  let index = 0
  for (;;) {
    const leftIndex = index * 2 + 1
    const left = heap[leftIndex]
    const right = heap[leftIndex + 1]
    if (!left) break
    const [child, childIndex] = right && isDueBefore(right, left) ? [right, leftIndex + 1] : [left, leftIndex]
    if (isDueBefore(last, child)) break
    heap[index] = child
    index = childIndex
  }
  heap[index] = last
}
