import type { Log } from '../deps.ts'

export interface PeriodicJob {
  readonly intervalMs: number
  /**
   * Set this if the job must run in only one of the Swarmdeck processes that share a data folder. Runs are
   * skipped while this function returns false.
   */
  readonly holdsLease?: () => boolean
  readonly log: Log
  /** Logged when a run fails. The job still runs again at the next interval. */
  readonly failureMessage: string
  /** Defaults to `error`. */
  readonly failureLevel?: 'warn' | 'error'
  /** The signal aborts when the job is stopped. */
  readonly run: (signal: AbortSignal) => void | Promise<unknown>
}

/**
 * The first run starts after one interval. A run is skipped if the previous run has not finished. The timer
 * does not keep the process alive.
 * @returns a function that stops the job
 */
export function startPeriodicJob(job: PeriodicJob): () => void {
  const stopped = new AbortController()
  let isRunning = false
  const tick = async (): Promise<void> => {
    if (isRunning) return
    isRunning = true
    try {
      if (job.holdsLease?.() === false) return
      const result = job.run(stopped.signal)
      if (result !== undefined) await result
    } catch (error) {
      if (!stopped.signal.aborted)
        job.log(job.failureLevel ?? 'error', job.failureMessage, { error: String(error) })
    } finally {
      isRunning = false
    }
  }
  const timer = setInterval(() => void tick(), job.intervalMs).unref()
  return () => {
    clearInterval(timer)
    stopped.abort()
  }
}
