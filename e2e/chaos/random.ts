// A seeded random number generator with independent, named streams. Drawing values from one stream does not
// affect the others.
import { createHash } from 'node:crypto'

export class Random {
  readonly #stream: string
  #draws = 0

  constructor(stream: string) {
    this.#stream = stream
  }

  /** An integer from `min` to `max`, both included. */
  integer(min: number, max: number): number {
    this.#draws += 1
    const hash = createHash('sha256').update(`${this.#stream}/${this.#draws}`).digest()
    return min + (hash.readUInt32BE() % (max - min + 1))
  }

  chance(percent: number): boolean {
    return this.integer(1, 100) <= percent
  }

  pick<T>(items: readonly T[]): T {
    const item = items[this.integer(0, items.length - 1)]
    if (item === undefined) throw new Error('Cannot pick from an empty list.')
    return item
  }

  shuffle<T>(items: readonly T[]): T[] {
    return items
      .map((item) => ({ item, rank: this.integer(0, 2 ** 30) }))
      .toSorted((a, b) => a.rank - b.rank)
      .map(({ item }) => item)
  }
}
