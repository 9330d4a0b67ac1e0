// Things that are too large to travel twice: kept in memory under an id until somebody takes them, an hour at most.
import { randomUUID } from 'node:crypto'
import { AppError } from '../../../shared/errors.ts'

const keptMs = 60 * 60_000
const keptAtMost = 20

export interface HeldOptions {
  /** As in `build context`, for the error. */
  readonly what: string
  readonly now?: () => number
}

/** Owns what it holds: what is too old, or one too many, is let go. */
export class Held<T> {
  readonly #what: string
  readonly #now: () => number
  readonly #things = new Map<string, { readonly thing: T; readonly until: number }>()

  constructor({ what, now = Date.now }: HeldOptions) {
    this.#what = what
    this.#now = now
  }

  /** @returns the id it is had by */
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

  /** It stays, so that what failed can be tried again. Errors: `input.invalid` where it is gone. */
  get(id: string): T {
    this.#sweep()
    const found = this.#things.get(id)
    if (found === undefined)
      throw new AppError('input.invalid', `The ${this.#what} is no longer kept here.`, {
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
