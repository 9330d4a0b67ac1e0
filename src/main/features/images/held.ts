// Holds values that are too large to send twice in memory, under an ID, for up to an hour.
import { randomUUID } from 'node:crypto'
import { AppError } from '../../../shared/errors.ts'

const keptMs = 60 * 60_000
const keptAtMost = 20

export interface HeldOptions {
  /** Used in the error message, for example `build context`. */
  readonly what: string
  readonly now?: () => number
}

/** Evicts the oldest entry when it is full. */
export class Held<T> {
  readonly #what: string
  readonly #now: () => number
  readonly #things = new Map<string, { readonly thing: T; readonly until: number }>()

  constructor({ what, now = Date.now }: HeldOptions) {
    this.#what = what
    this.#now = now
  }

  /** Returns the new entry's ID. */
  keep(thing: T): string {
    this.#sweep()
    const id = randomUUID()
    this.#things.set(id, { thing, until: this.#now() + keptMs })
    for (const oldest of this.#things.keys()) {
      if (this.#things.size <= keptAtMost) break
      this.#things.delete(oldest)
    }
    return id
  }

  /** Keeps the entry, so that a failed action can be retried. Errors: `input.invalid` if it has expired. */
  get(id: string): T {
    this.#sweep()
    const found = this.#things.get(id)
    if (found === undefined)
      throw new AppError('input.invalid', `The ${this.#what} has expired.`, {
        hint: 'Choose the files again; they are kept for an hour.',
      })
    return found.thing
  }

  forget(id: string): void {
    this.#things.delete(id)
  }

  #sweep(): void {
    const now = this.#now()
    for (const [id, { until }] of this.#things) if (until <= now) this.#things.delete(id)
  }
}
