// Provides the cluster state for one run of an action. The state is always read after the run began.
import type { ClusterFeed } from '#core/state/clusterFeed.ts'
import type { ClusterState } from '#core/state/clusterState.ts'

/** The checks of one action share a read, unless slow work such as a Git clone happens between them. */
const MAX_AGE_MS = 5_000

export interface ActionState {
  readonly read: (signal: AbortSignal) => Promise<ClusterState>
  /** From now on, each call of `read` waits for a new read, so that a step sees the effects of earlier steps. */
  onAccepted(): void
  /** See `ActionTools.shareState`. */
  readonly share: () => () => void
}

/**
 * Reads nothing until the action requests the state, because recovery must work if the swarm cannot be read.
 * @param service see `ActionDefinition.onlyService`. This read starts at once, beside the action's own reads.
 */
export function createActionState(
  getFeed: () => Pick<ClusterFeed, 'readSince' | 'readForService'>,
  service: string | undefined,
  runSignal: AbortSignal,
): ActionState {
  let sharedSince: number | null = performance.now()
  const serviceState = service === undefined ? null : getFeed().readForService(service, runSignal)
  // The action can fail before it requests the state.
  serviceState?.catch(() => {})
  return {
    read: (signal) => {
      const now = performance.now()
      if (sharedSince === null) return getFeed().readSince(now, signal)
      return serviceState ?? getFeed().readSince(Math.max(sharedSince, now - MAX_AGE_MS), signal)
    },
    onAccepted: () => void (sharedSince = null),
    share: () => {
      const before = sharedSince
      sharedSince = performance.now()
      return () => void (sharedSince = before)
    },
  }
}
