// Something that is opened once for all who want it, and opened again once it is lost.

/**
 * Concurrent callers share one opening; one that gives up leaves it to the others, the last one ends it. A failure is
 * told to all who waited and not kept.
 */
export class Opening<T> {
  readonly #open: (signal: AbortSignal) => Promise<T>
  readonly #discard: (it: T) => void
  #value: { readonly it: T } | null = null
  #underway: { readonly promise: Promise<T>; readonly stop: AbortController; waiting: number } | null = null

  /** @param discard closes what was opened after all had given up */
  constructor(open: (signal: AbortSignal) => Promise<T>, discard: (it: T) => void) {
    this.#open = open
    this.#discard = discard
  }

  /** What is open now. */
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
        // Whoever comes now begins anew.
        if (this.#underway === underway) this.#underway = null
      }
    }
  }

  /** Puts another in its place, and answers the one that was open. */
  put(it: T): T | null {
    const { current } = this
    this.#underway?.stop.abort(new Error('replaced'))
    this.#underway = null
    this.#value = { it }
    return current
  }

  /** Forgets it, where it is still this one: the next caller opens anew. */
  lost(it: T): void {
    if (this.#value?.it === it) this.#value = null
  }

  /** Ends an opening under way and answers what was open. */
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
