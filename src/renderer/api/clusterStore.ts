// Holds the live state of one cluster. The store subscribes to `cluster.watch` while it is in use. It
// stays subscribed for a while afterward, so that switching between clusters does not reload everything.
import type { AppErrorData } from '#shared/errors.ts'
import type { ClusterChange } from '#shared/state/cluster.ts'
import type { Connection, LinkState } from '#shared/model/connection.ts'
import {
  applyClusterChanges,
  emptySnapshot,
  type ClusterObjects,
  type SnapshotState,
} from './applyClusterChanges.ts'
import { keepStreamOpenWhileVisible } from './keepStreamOpen.ts'
import { frameBatch } from './frameBatch.ts'
import { liveValue, type LiveValue } from './liveValue.ts'
import type { TransportStatus } from './transportStatus.ts'

export interface ClusterSnapshot extends ClusterObjects {
  readonly connection: Connection
  readonly link: LinkState
  /** True once the initial load has finished. Until then, the lists may be incomplete. */
  readonly synced: boolean
  /** True while updates are arriving. If false, `asOf` shows when the data was last current. */
  readonly live: boolean
  readonly asOf: string | null
  /** Set if the connection works but there is no swarm, or if the stream failed. */
  readonly problem: AppErrorData | null
}

export interface ClusterStore extends LiveValue<ClusterSnapshot> {
  /** Subscribes to cluster updates. Call the returned function when the updates are no longer needed. */
  acquire(): () => void
  /** Updates the store when this cluster's entry in the connection list changes. */
  setConnection(connection: Connection, link: LinkState): void
  /** Reopens the stream and reloads the state after an error. */
  restart(): void
  close(): void
}

export interface ClusterStoreDeps {
  /** Opens `cluster.watch` for this connection. */
  readonly watch: (signal: AbortSignal) => AsyncIterable<ClusterChange>
  readonly transportStatus: LiveValue<TransportStatus>
  readonly connection: Connection
  readonly link: LinkState
  readonly onChanges: (connectionId: string, changes: readonly ClusterChange[]) => void
}

const IDLE_CLOSE_DELAY_MS = 60_000
/** Limits renders during loading. A large swarm arrives in hundreds of chunks, too many to render one by one. */
const LOADING_THROTTLE_MS = 300

export function createClusterStore(deps: ClusterStoreDeps): ClusterStore {
  const { watch, transportStatus, onChanges } = deps
  const connectionId = deps.connection.id
  let connection = deps.connection
  let fallbackLinkState = deps.link
  let state: SnapshotState = emptySnapshot
  let streamError: AppErrorData | null = null
  let refCount = 0
  let stopStream: (() => void) | null = null
  let closeTimer: ReturnType<typeof setTimeout> | undefined

  const snapshot = liveValue<ClusterSnapshot>(buildSnapshot())
  const publish = () => snapshot.set(buildSnapshot())
  const batch = frameBatch<ClusterChange>(
    (changes) => {
      state = applyClusterChanges(state, changes)
      publish()
      onChanges(connectionId, changes)
    },
    () =>
      state.shown.services.length > 0 && (!state.synced || state.next !== null) ? LOADING_THROTTLE_MS : 0,
  )
  const unsubscribeTransport = transportStatus.subscribe(publish)

  function buildSnapshot(): ClusterSnapshot {
    // Prefer the connection state from the cluster stream, because it is consistent with the cluster data.
    // Fall back to the state in the connection list.
    const link = stopStream === null ? fallbackLinkState : (state.link ?? fallbackLinkState)
    const problem = state.problem ?? streamError
    return {
      ...state.shown,
      connection,
      link,
      synced: state.synced,
      live:
        state.synced &&
        state.next === null &&
        stopStream !== null &&
        problem === null &&
        link.state === 'connected' &&
        transportStatus.get().state === 'open',
      asOf: state.asOf,
      problem,
    }
  }

  function openStream(): void {
    stopStream ??= keepStreamOpenWhileVisible({
      transportStatus,
      open: watch,
      onItem: batch.add,
      onError(error) {
        streamError = error
        publish()
      },
    })
    publish()
  }

  function closeStream(): void {
    stopStream?.()
    stopStream = null
    state = { ...state, link: null }
    publish()
  }

  return {
    get: snapshot.get,
    subscribe: snapshot.subscribe,
    acquire() {
      refCount += 1
      clearTimeout(closeTimer)
      openStream()
      let isAcquired = true
      return () => {
        if (!isAcquired) return
        isAcquired = false
        refCount -= 1
        if (refCount === 0) closeTimer = setTimeout(closeStream, IDLE_CLOSE_DELAY_MS)
      }
    },
    setConnection(next, link) {
      connection = next
      fallbackLinkState = link
      publish()
    },
    restart() {
      if (stopStream === null) return
      closeStream()
      streamError = null
      openStream()
    },
    close() {
      clearTimeout(closeTimer)
      closeStream()
      batch.close()
      unsubscribeTransport()
    },
  }
}
