// The status that the app shows in its tray icon, badge and quit confirmation.
import { isDeepStrictEqual } from 'node:util'
import type { Log } from '../deps.ts'
import type { RunningWork, WorkTracker } from './runningWork.ts'
import { startPeriodicJob } from './periodicJob.ts'

export interface AppStatus {
  /** Work that quitting would interrupt, excluding the demo cluster. */
  readonly runningWork: readonly RunningWork[]
  /**
   * The number of automation rules, Git auto-deploys and similar background jobs, excluding the demo cluster.
   */
  readonly enabledRules: number
  /**
   * The number of clusters with an enabled alert rule, excluding the demo and manually disconnected clusters.
   */
  readonly monitoredClusters: number
  /** The number of open, unmuted alerts, excluding the demo cluster. */
  readonly openAlerts: number
}

type Counts = Omit<AppStatus, 'runningWork'>

/** The counts are polled because another Swarmdeck process that shares the data folder can change them. */
const POLL_INTERVAL_MS = 3_000

export function watchStatus(
  work: WorkTracker,
  readCounts: () => Counts,
  log: Log,
  isIgnored: (work: RunningWork) => boolean = () => false,
) {
  const listeners = new Set<() => void>()
  let counts: Counts = { enabledRules: 0, monitoredClusters: 0, openAlerts: 0 }
  let lastNotifiedCounts = counts
  let isFrozen = false

  const refresh = (): void => {
    if (isFrozen) return
    try {
      counts = readCounts()
    } catch (error) {
      log('warn', 'The status could not be read', { error: String(error) })
    }
  }
  const notify = (): void => {
    for (const listener of listeners) {
      try {
        listener()
      } catch (error) {
        // A listener must not break the operation that triggered it.
        log('error', 'A status listener failed', { error })
      }
    }
  }
  work.onChange(notify)
  const stopPolling = startPeriodicJob({
    intervalMs: POLL_INTERVAL_MS,
    log,
    failureMessage: 'The status could not be read',
    run: () => {
      if (listeners.size === 0) return
      refresh()
      if (isDeepStrictEqual(counts, lastNotifiedCounts)) return
      lastNotifiedCounts = counts
      notify()
    },
  })

  return {
    status: (): AppStatus => {
      refresh()
      return { runningWork: work.list().filter((each) => !isIgnored(each)), ...counts }
    },
    onStatusChange: (listener: () => void): (() => void) => {
      listeners.add(listener)
      return () => listeners.delete(listener)
    },
    /** Stops polling the counts, so that the database can be closed. `runningWork` stays up to date. */
    freezeCounts: (): void => {
      isFrozen = true
      stopPolling()
    },
  }
}
