// Merges several sorted logs into one. Each log is opened only when the merge reaches its start time, and
// is read in batches. Memory use therefore does not grow with the length of the logs.
import { toSortKey, type Line } from './lineReader.ts'

export interface TimedSource {
  /** The time at which this log starts, in `toSortKey` format. None of its lines is older. */
  readonly from: string
  open(): AsyncIterable<readonly Line[]>
}

const BATCH_LINES = 500
const BATCH_CHARS = 1_000_000

export async function* mergeByTime(sources: readonly TimedSource[]): AsyncGenerator<Line[], void, undefined> {
  const waiting = [...sources].sort((a, b) => (a.from < b.from ? -1 : 1))
  const open: Cursor[] = []
  let out: Line[] = []
  let chars = 0
  try {
    for (;;) {
      let next = findEarliestCursor(open)
      while (waiting[0] !== undefined && (next === null || waiting[0].from <= next.stamp)) {
        const cursor = new Cursor(waiting[0])
        waiting.shift()
        open.push(cursor)
        await cursor.advance()
        next = findEarliestCursor(open)
      }
      if (next === null || next.line === null) break
      out.push(next.line)
      chars += next.line.text.length
      if (out.length >= BATCH_LINES || chars >= BATCH_CHARS) {
        yield out
        out = []
        chars = 0
      }
      if (!next.step()) await next.advance()
      if (next.line === null) open.splice(open.indexOf(next), 1)
    }
    if (out.length > 0) yield out
  } finally {
    await Promise.all(open.map((cursor) => cursor.close()))
  }
}

class Cursor {
  readonly #batches: AsyncIterator<readonly Line[], unknown>
  #batch: readonly Line[] = []
  #index = 0
  line: Line | null = null
  stamp = ''

  constructor(source: TimedSource) {
    this.#batches = source.open()[Symbol.asyncIterator]()
  }

  /** Moves to the next line in the current batch. Returns false if the batch is exhausted. */
  step(): boolean {
    const line = this.#batch[this.#index]
    if (line === undefined) return false
    this.#index += 1
    this.line = line
    this.stamp = toSortKey(line.at)
    return true
  }

  /** Moves to the next line, fetching a batch if necessary. At the end, `line` is null. */
  async advance(): Promise<void> {
    while (!this.step()) {
      const { done, value } = await this.#batches.next()
      if (done === true) {
        this.line = null
        return
      }
      this.#batch = value
      this.#index = 0
    }
  }

  async close(): Promise<void> {
    await this.#batches.return?.()
  }
}

function findEarliestCursor(open: readonly Cursor[]): Cursor | null {
  let first: Cursor | null = null
  for (const cursor of open) {
    if (cursor.line !== null && (first === null || cursor.stamp < first.stamp)) first = cursor
  }
  return first
}
