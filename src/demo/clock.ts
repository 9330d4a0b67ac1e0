// The simulation's clock. Scheduled callbacks run in order when `advance` is called.

export interface Alarm {
  readonly due: number
  readonly order: number
  run: (() => void) | null
}

export class Clock {
  readonly #speed: number
  readonly #heap: Alarm[] = []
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
  after(ms: number, run: () => void): Alarm {
    this.#order += 1
    const alarm: Alarm = { due: this.#now + Math.max(0, ms) / this.#speed, order: this.#order, run }
    push(this.#heap, alarm)
    return alarm
  }

  cancel(alarm: Alarm | null): void {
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

function before(left: Alarm, right: Alarm): boolean {
  return left.due < right.due || (left.due === right.due && left.order < right.order)
}

function push(heap: Alarm[], alarm: Alarm): void {
  heap.push(alarm)
  let index = heap.length - 1
  while (index > 0) {
    const parentAt = (index - 1) >> 1
    const parent = heap[parentAt]
    if (!parent || before(parent, alarm)) break
    heap[index] = parent
    index = parentAt
  }
  heap[index] = alarm
}

function pop(heap: Alarm[]): void {
  const last = heap.pop()
  if (!last || heap.length === 0) return
  let index = 0
  for (;;) {
    const leftAt = index * 2 + 1
    const left = heap[leftAt]
    const right = heap[leftAt + 1]
    if (!left) break
    const [child, childAt] = right && before(right, left) ? [right, leftAt + 1] : [left, leftAt]
    if (before(last, child)) break
    heap[index] = child
    index = childAt
  }
  heap[index] = last
}
