// Sends a subscriber the full cluster state, followed by each change. If the subscriber falls behind, the
// pending changes are merged into one.
import type { CoalescedSource } from '../../../../shared/contract/index.ts'
import type { ClusterChange } from '../../../../shared/model/cluster.ts'
import { mergeChanges, splitChange } from './clusterChanges.ts'
import { WakeableTimer } from '../../jobs/wakeableTimer.ts'

/** Returns an unsubscribe function. */
export type Subscribe = (listener: (change: ClusterChange) => void) => () => void

/**
 * @param getFullState returns the current state as the first change of the stream
 * @param signal ends the stream without an error
 */
export function changeSource(
  first: () => ClusterChange,
  subscribe: Subscribe,
  signal: AbortSignal,
): CoalescedSource<ClusterChange> {
  return {
    merge: mergeChanges,
    split: splitChange,
    [Symbol.asyncIterator]: () => iterate(first, subscribe, signal),
  }
}

async function* iterate(
  first: () => ClusterChange,
  subscribe: Subscribe,
  signal: AbortSignal,
): AsyncGenerator<ClusterChange, void, undefined> {
  const pulse = new WakeableTimer()
  let waiting: ClusterChange | null = first()
  const unsubscribe = subscribe((change) => {
    waiting = waiting === null ? change : mergeChanges(waiting, change)
    pulse.wake()
  })
  try {
    while (!signal.aborted) {
      const change: ClusterChange | null = waiting
      waiting = null
      if (change === null) await pulse.wait(60_000, signal)
      else yield change
    }
  } finally {
    unsubscribe()
  }
}
