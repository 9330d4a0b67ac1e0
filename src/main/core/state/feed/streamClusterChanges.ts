// Sends a subscriber the full cluster state, followed by each change. If the subscriber falls behind, the
// pending changes are merged into one.
import type { CoalescedSource } from '#shared/contract/index.ts'
import type { ClusterChange } from '#shared/state/cluster.ts'
import { mergeChanges, splitChange } from './clusterChanges.ts'
import { WakeableTimer } from '../../jobs/wakeableTimer.ts'

/** Returns an unsubscribe function. */
export type Subscribe = (listener: (change: ClusterChange) => void) => () => void

/**
 * @param getFullState provides the first event, which contains the whole cluster state
 * @param signal ends the stream without an error
 */
export function streamClusterChanges(
  getFullState: () => ClusterChange,
  subscribe: Subscribe,
  signal: AbortSignal,
): CoalescedSource<ClusterChange> {
  return {
    merge: mergeChanges,
    split: splitChange,
    [Symbol.asyncIterator]: () => iterate(getFullState, subscribe, signal),
  }
}

async function* iterate(
  getFullState: () => ClusterChange,
  subscribe: Subscribe,
  signal: AbortSignal,
): AsyncGenerator<ClusterChange, void, undefined> {
  const timer = new WakeableTimer()
  let pending: ClusterChange | null = getFullState()
  const unsubscribe = subscribe((change) => {
    pending = pending === null ? change : mergeChanges(pending, change)
    timer.wake()
  })
  try {
    while (!signal.aborted) {
      const change: ClusterChange | null = pending
      pending = null
      if (change === null) await timer.wait(60_000, signal)
      else yield change
    }
  } finally {
    unsubscribe()
  }
}
