// An in-memory store for large values, such as build contexts. Entries expire after an hour.
import { randomUUID } from 'node:crypto'
import { AppError } from '#shared/errors.ts'

const TTL_MS = 60 * 60_000
const MAX_ENTRIES = 20

export interface ExpiringStoreOptions {
  /** Used in the error message, for example `build context`. */
  readonly label: string
  readonly now?: () => number
}

/** When the store is full, it evicts the oldest entry. */
export class ExpiringStore<T> {
  readonly #label: string
  readonly #now: () => number
  readonly #entries = new Map<string, { readonly value: T; readonly expiresAt: number }>()

  constructor({ label, now = Date.now }: ExpiringStoreOptions) {
    this.#label = label
    this.#now = now
  }

  /** Returns the new entry's ID. */
  add(value: T): string {
    this.#sweep()
    const id = randomUUID()
    this.#entries.set(id, { value, expiresAt: this.#now() + TTL_MS })
    // The next call, which would release the value, may be weeks away.
    setTimeout(() => this.forget(id), TTL_MS).unref()
    for (const oldest of this.#entries.keys()) {
      if (this.#entries.size <= MAX_ENTRIES) break
      this.#entries.delete(oldest)
    }
    return id
  }

  /**
   * Reading does not remove the entry, so a failed action can be retried with the same ID.
   * Throws AppError `input.invalid` if the entry has expired.
   */
  get(id: string): T {
    this.#sweep()
    const found = this.#entries.get(id)
    if (found === undefined)
      throw new AppError('input.invalid', `The ${this.#label} has expired.`, {
        hint: 'Choose the files again. Swarmdeck keeps them for only an hour.',
      })
    return found.value
  }

  forget(id: string): void {
    this.#entries.delete(id)
  }

  #sweep(): void {
    const now = this.#now()
    for (const [id, { expiresAt }] of this.#entries) if (expiresAt <= now) this.#entries.delete(id)
  }
}
