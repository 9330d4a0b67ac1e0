// Work that quitting would interrupt. Whatever must clean up after a cancel registers here, and shutdown waits for it.
export interface RunningWork {
  readonly title: string
  readonly clusterName: string | null
}

export class WorkTracker {
  readonly #running = new Set<RunningWork>()
  readonly #listeners = new Set<() => void>()

  /** @returns a function to call when the work, including its cleanup, has finished */
  start({ title, clusterName }: RunningWork): () => void {
    const entry = { title, clusterName }
    this.#running.add(entry)
    this.#notify()
    return () => {
      if (this.#running.delete(entry)) this.#notify()
    }
  }

  list(): RunningWork[] {
    return [...this.#running]
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  #notify(): void {
    for (const listener of this.#listeners) listener()
  }
}
