// Detects when the computer wakes up or comes back online. It polls, because Swarmdeck receives no wake
// events from the OS in browser mode.
import type { Log } from '../deps.ts'
import { startPeriodicJob } from './periodicJob.ts'

const POLL_INTERVAL_MS = 2_000
/** Timers do not run during sleep. If two polls are further apart than this, the computer must have slept. */
const SLEEP_GAP_MS = 20_000
/** After a wake, the network may still be down, and a dead connection may still look connected. */
const SETTLE_TIME_MS = 60_000

export class WakeDetector {
  readonly #isOnline: () => boolean
  readonly #log: Log
  readonly #listeners = new Set<() => void>()
  readonly #stopPolling: () => void
  #checkedAt = Date.now()
  #resumedAt = -Infinity
  #wasOnline: boolean

  constructor(isOnline: () => boolean, log: Log) {
    this.#isOnline = isOnline
    this.#log = log
    this.#wasOnline = isOnline()
    this.#stopPolling = startPeriodicJob({
      intervalMs: POLL_INTERVAL_MS,
      log,
      failureMessage: 'Could not check whether the computer woke from sleep',
      run: () => this.check(),
    })
  }

  onResume(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /**
   * Checks immediately whether the computer has slept. Call this before comparing wall-clock times, because
   * the regular poll may not have detected the sleep yet.
   */
  check(): void {
    const now = Date.now()
    const isOnline = this.#isOnline()
    const isResumed = Math.abs(now - this.#checkedAt) > SLEEP_GAP_MS || (isOnline && !this.#wasOnline)
    this.#checkedAt = now
    this.#wasOnline = isOnline
    if (isResumed) this.resume()
  }

  /** True during the first minute after a wake. Unattended work must not trust a connection's state yet. */
  isSettling(): boolean {
    this.check()
    return Date.now() - this.#resumedAt < SETTLE_TIME_MS
  }

  resume(): void {
    this.#checkedAt = this.#resumedAt = Date.now()
    this.#log('info', 'The computer woke up or came back online')
    // Iterate over a copy, because a listener may add more listeners.
    for (const listener of Array.from(this.#listeners)) listener()
  }

  close(): void {
    this.#stopPolling()
    this.#listeners.clear()
  }
}
