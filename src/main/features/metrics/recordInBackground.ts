// Records the metrics of saved clusters in the background, so that charts have a history.
import type { Lease } from '../../core/store/crossProcessLease.ts'
import { startPeriodicJob } from '../../core/jobs/periodicJob.ts'
import type { Log } from '../../core/deps.ts'
import type { History } from './history/historyClient.ts'
import type { Metrics } from './metrics.ts'

export interface BackgroundRecordingDeps {
  readonly metrics: Pick<Metrics, 'record'>
  readonly history: Pick<History, 'setWrites'>
  /** The connections to record, from `selectClusters`. */
  readonly chosen: () => ReadonlySet<string>
  /** Several Swarmdeck processes may be running. Only the process that holds this lease records metrics. */
  readonly lease: Lease
  readonly log: Log
}

/**
 * How often to choose which clusters to record. To keep startup fast, the first choice is also delayed by
 * this interval.
 */
const CHOOSE_INTERVAL_MS = 60_000
/**
 * Limits background recording, because each node needs an open connection, often through a shared jump host.
 * Recently viewed clusters have priority. Clusters beyond the limit are recorded only while a client watches
 * their metrics.
 */
export const MAX_BACKGROUND_NODES = 60

/** @returns a function that stops recording */
export function recordInBackground(deps: BackgroundRecordingDeps): () => void {
  const { metrics, history, lease } = deps
  const choose = (): void => metrics.record(lease.held ? deps.chosen() : new Set())
  history.setWrites(lease.held)
  const stopListening = lease.onChange(() => {
    history.setWrites(lease.held)
    if (!lease.held) choose()
  })
  const stopJob = startPeriodicJob({
    intervalMs: CHOOSE_INTERVAL_MS,
    log: deps.log,
    failureMessage: 'Metrics could not be recorded',
    run: choose,
  })
  return () => {
    stopJob()
    stopListening()
  }
}

/**
 * Selects the first cluster regardless of its size, then as many others as fit within the node limit.
 * @param sizeOf returns a cluster's node count
 */
export function selectClusters(
  connectionIds: readonly string[],
  sizeOf: (id: string) => number,
): Set<string> {
  let budget = MAX_BACKGROUND_NODES
  return new Set(
    connectionIds.filter((id, index) => {
      const size = Math.max(1, sizeOf(id))
      if (size > budget && index > 0) return false
      budget -= size
      return true
    }),
  )
}
