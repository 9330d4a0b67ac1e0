// Records the figures of saved clusters while nobody looks, so that there is a past to look at.
import type { Lease } from '../../core/store/lease.ts'
import { startPeriodicJob } from '../../core/jobs/periodicJob.ts'
import type { Log } from '../../core/deps.ts'
import type { History } from './history/history.ts'
import type { Metrics } from './metrics.ts'

export interface RecordingParts {
  readonly metrics: Pick<Metrics, 'record'>
  readonly history: Pick<History, 'setWrites'>
  /** Whose figures are recorded, as `chosenOf` chooses them. */
  readonly chosen: () => ReadonlySet<string>
  /** One program at a time records. */
  readonly lease: Lease
  readonly log: Log
}

/** Also the delay before recording starts, so that it does not slow down startup. */
const CHOOSE_INTERVAL_MS = 60_000
/**
 * Each node keeps a connection open, often through one jump host for all. Clusters that somebody looked at last come first;
 * those beyond are recorded while somebody looks.
 */
export const mostNodes = 60

/** @returns how to stop */
export function recordInBackground(parts: RecordingParts): () => void {
  const { metrics, history, lease } = parts
  const choose = (): void => metrics.record(lease.held ? parts.chosen() : new Set())
  history.setWrites(lease.held)
  const stopListening = lease.onChange(() => {
    history.setWrites(lease.held)
    if (!lease.held) choose()
  })
  const stopJob = startPeriodicJob({
    intervalMs: CHOOSE_INTERVAL_MS,
    log: parts.log,
    failureMessage: 'Metrics could not be recorded',
    run: choose,
  })
  return () => {
    stopJob()
    stopListening()
  }
}

/** The first, however big, and as many others as fit, in their order. @param sizeOf nodes of a cluster */
export function chosenOf(connectionIds: readonly string[], sizeOf: (id: string) => number): Set<string> {
  let left = mostNodes
  return new Set(
    connectionIds.filter((id, at) => {
      const size = Math.max(1, sizeOf(id))
      if (size > left && at > 0) return false
      left -= size
      return true
    }),
  )
}
