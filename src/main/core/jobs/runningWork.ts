// Tracks work that quitting would interrupt, so that shutdown can cancel the work and wait for its cleanup.
import { AppError } from '#shared/errors.ts'
import { watchChanges } from './watchChanges.ts'

export interface RunningWork {
  readonly title: string
  readonly clusterName: string | null
}

export const formatWork = ({ title, clusterName }: RunningWork): string =>
  clusterName === null ? title : `${title} (${clusterName})`

export const createShutdownError = (): AppError =>
  new AppError('cancelled', 'Swarmdeck is shutting down.', {
    hint: 'Try again after Swarmdeck has restarted.',
    details: { shutdown: true },
  })

/** True if the signal was aborted because Swarmdeck is shutting down, and not because the user canceled. */
export const isShutdown = ({ reason }: AbortSignal): boolean =>
  reason instanceof AppError && reason.details?.['shutdown'] === true

export class WorkTracker {
  readonly #running = new Set<RunningWork>()
  readonly #listeners = new Set<() => void>()
  readonly #shutdown = new AbortController()
  /** Aborts when shutdown starts. */
  readonly signal = this.#shutdown.signal

  /** @returns a function to call when the work, including its cleanup, has finished */
  start({ title, clusterName }: RunningWork): () => void {
    const entry = { title, clusterName }
    this.#running.add(entry)
    this.#notify()
    return () => {
      if (this.#running.delete(entry)) this.#notify()
    }
  }

  async track<T>(work: RunningWork, run: () => Promise<T>): Promise<T> {
    const finish = this.start(work)
    try {
      return await run()
    } finally {
      finish()
    }
  }

  list(): RunningWork[] {
    return [...this.#running]
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /** Cancels all work. Resolves when all of it has finished, or after the timeout. */
  async cancelAll(timeoutMs: number): Promise<void> {
    this.#shutdown.abort(createShutdownError())
    const deadline = new AbortController()
    const timer = setTimeout(() => deadline.abort(), timeoutMs)
    for await (const _ of watchChanges((listener) => this.onChange(listener), deadline.signal))
      if (this.#running.size === 0) break
    clearTimeout(timer)
  }

  #notify(): void {
    for (const listener of this.#listeners) listener()
  }
}
