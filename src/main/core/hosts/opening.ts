// A lazily opened resource that is shared by all callers and reopened after it is lost.

/**
 * Concurrent callers share one attempt, which is canceled only when all of them have aborted. A failure is
 * reported to all waiting callers and is not cached.
 */
export class Opening<T> {
  readonly #open: (signal: AbortSignal) => Promise<T>
  readonly #discard: (it: T) => void
  #value: { readonly it: T } | null = null
  #underway: { readonly promise: Promise<T>; readonly stop: AbortController; waiting: number } | null = null

  /** @param discard closes a resource that finished opening after all callers had aborted */
  constructor(open: (signal: AbortSignal) => Promise<T>, discard: (it: T) => void) {
    this.#open = open
    this.#discard = discard
  }

  get current(): T | null {
    return this.#value?.it ?? null
  }

  async get(signal: AbortSignal): Promise<T> {
    signal.throwIfAborted()
    if (this.#value) return this.#value.it
    const underway = (this.#underway ??= this.#begin())
    underway.waiting += 1
    let leave: () => void = () => {}
    try {
      return await Promise.race([
        underway.promise,
        new Promise<never>((_, reject) => {
          leave = () => reject(signal.reason instanceof Error ? signal.reason : new Error('stopped'))
          signal.addEventListener('abort', leave, { once: true })
        }),
      ])
    } finally {
      signal.removeEventListener('abort', leave)
      underway.waiting -= 1
      if (underway.waiting === 0) {
        underway.stop.abort(signal.reason)
        // The next caller starts a new attempt.
        if (this.#underway === underway) this.#underway = null
      }
    }
  }

  /** Replaces the resource and returns the previous one. */
  put(it: T): T | null {
    const { current } = this
    this.#underway?.stop.abort(new Error('replaced'))
    this.#underway = null
    this.#value = { it }
    return current
  }

  /** Drops the resource if it is still the current one, so that the next caller reopens it. */
  lost(it: T): void {
    if (this.#value?.it === it) this.#value = null
  }

  /** Cancels any pending attempt and returns the resource that was open. */
  close(reason: Error): T | null {
    this.#underway?.stop.abort(reason)
    this.#underway = null
    const { current } = this
    this.#value = null
    return current
  }

  #begin(): { readonly promise: Promise<T>; readonly stop: AbortController; waiting: number } {
    const stop = new AbortController()
    const promise = this.#open(stop.signal).then((it) => {
      if (stop.signal.aborted) this.#discard(it)
      else this.#value = { it }
      if (this.#underway?.stop === stop) this.#underway = null
      return it
    })
    promise.catch(() => {
      if (this.#underway?.stop === stop) this.#underway = null
    })
    return { promise, stop, waiting: 0 }
  }
}
