// A first-in, first-out counting semaphore.

export class Semaphore {
  #free: number
  readonly #waiting: Array<() => void> = []

  constructor(count: number) {
    this.#free = count
  }

  /** Waits for a free slot and returns a function that releases it. Throws if `signal` aborts first. */
  async acquire(signal: AbortSignal): Promise<() => void> {
    signal.throwIfAborted()
    if (this.#free > 0) this.#free -= 1
    else await this.#waitForSlot(signal)
    let isReleased = false
    return () => {
      if (isReleased) return
      isReleased = true
      const next = this.#waiting.shift()
      if (next) next()
      else this.#free += 1
    }
  }

  #waitForSlot(signal: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      const onAvailable = (): void => {
        signal.removeEventListener('abort', onAbort)
        resolve()
      }
      const onAbort = (): void => {
        this.#waiting.splice(this.#waiting.indexOf(onAvailable), 1)
        reject(signal.reason instanceof Error ? signal.reason : new Error('stopped'))
      }
      this.#waiting.push(onAvailable)
      signal.addEventListener('abort', onAbort, { once: true })
    })
  }
}
