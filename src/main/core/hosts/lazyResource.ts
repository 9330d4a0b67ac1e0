// A lazily opened resource that is shared by all callers and reopened after it is lost.
import { raceAbort } from '../ssh/raceAbort.ts'

/**
 * Concurrent callers share one attempt to open the resource. The attempt is canceled only when all callers
 * have aborted. A failure is reported to all waiting callers and is not cached.
 */
export class LazyResource<T> {
  readonly #open: (signal: AbortSignal) => Promise<T>
  readonly #discard: (resource: T) => void
  #value: { readonly resource: T } | null = null
  #pending: { readonly promise: Promise<T>; readonly stop: AbortController; waiting: number } | null = null

  /** @param discard closes the resource if all callers aborted before it finished opening */
  constructor(open: (signal: AbortSignal) => Promise<T>, discard: (resource: T) => void) {
    this.#open = open
    this.#discard = discard
  }

  get current(): T | null {
    return this.#value?.resource ?? null
  }

  async get(signal: AbortSignal): Promise<T> {
    signal.throwIfAborted()
    if (this.#value) return this.#value.resource
    const pending = (this.#pending ??= this.#startOpening())
    pending.waiting += 1
    try {
      return await raceAbort(pending.promise, signal)
    } finally {
      pending.waiting -= 1
      if (pending.waiting === 0) {
        pending.stop.abort(signal.reason)
        // Forget the canceled attempt, so that the next caller starts a new one.
        if (this.#pending === pending) this.#pending = null
      }
    }
  }

  /** Replaces the resource and returns the previous one. */
  replace(resource: T): T | null {
    const { current } = this
    this.#pending?.stop.abort(new Error('replaced'))
    this.#pending = null
    this.#value = { resource }
    return current
  }

  /** Drops the resource if it is still the current one, so that the next caller reopens it. */
  invalidate(resource: T): void {
    if (this.#value?.resource === resource) this.#value = null
  }

  /** Cancels any pending attempt and returns the resource that was open. */
  close(reason: Error): T | null {
    this.#pending?.stop.abort(reason)
    this.#pending = null
    const { current } = this
    this.#value = null
    return current
  }

  #startOpening(): { readonly promise: Promise<T>; readonly stop: AbortController; waiting: number } {
    const stop = new AbortController()
    const promise = this.#open(stop.signal).then((resource) => {
      if (stop.signal.aborted) this.#discard(resource)
      else this.#value = { resource }
      if (this.#pending?.stop === stop) this.#pending = null
      return resource
    })
    promise.catch(() => {
      if (this.#pending?.stop === stop) this.#pending = null
    })
    return { promise, stop, waiting: 0 }
  }
}
