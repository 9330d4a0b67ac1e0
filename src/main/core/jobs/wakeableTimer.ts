// A sleep that can be ended early. Polling loops use it between iterations.

export class WakeableTimer {
  #endWait: (() => void) | null = null
  #pending = false

  /** Ends the current `wait()` call. If no call is waiting, the next call returns immediately. */
  wake(): void {
    this.#pending = true
    this.#endWait?.()
  }

  /** Resolves after the delay, on `wake()`, or when the signal aborts. Never rejects. */
  wait(milliseconds: number, signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const end = (): void => {
        clearTimeout(timer)
        signal.removeEventListener('abort', end)
        this.#endWait = null
        this.#pending = false
        resolve()
      }
      const timer = setTimeout(end, milliseconds)
      if (signal.aborted || this.#pending) {
        end()
        return
      }
      this.#endWait = end
      signal.addEventListener('abort', end)
    })
  }
}
