// Holds the state that all pages share: the RPC client and its status, the saved connections, the operations,
// and one store per cluster.
import { QueryClient } from '@tanstack/react-query'
import type { Client } from '#shared/contract/index.ts'
import { AppError, type AppErrorData } from '#shared/errors.ts'
import type { Operation } from '#shared/state/operation.ts'
import type { ConnectionSummary } from '#shared/state/cluster.ts'
import type { Connection } from '#shared/model/connection.ts'
import type { TaskScope } from '#shared/model/metrics.ts'
import { mergeOperations } from './mergeOperations.ts'
import { syncCache } from './cacheSync.ts'
import { createClusterStore, type ClusterStore } from './clusterStore.ts'
import { createDraftStore, type DraftStore } from './draftStore.ts'
import { createMetricsStore, type MetricsStore } from './metricsStore.ts'
import { keepStreamOpen } from './keepStreamOpen.ts'
import { liveValue, type LiveValue } from './liveValue.ts'
import { keys } from './queries.ts'
import type { TransportStatus } from './transportStatus.ts'

export interface SavedConnection {
  readonly connection: Connection
  readonly glance: ConnectionSummary
}

/** `list` is null while loading. */
export interface ConnectionList {
  readonly list: readonly SavedConnection[] | null
  readonly error: AppErrorData | null
}

export interface LiveApi {
  readonly client: Client
  readonly queryClient: QueryClient
  readonly transportStatus: LiveValue<TransportStatus>
  /** Reconnects to the backend immediately. */
  readonly reconnect: () => void
  readonly connections: LiveValue<ConnectionList>
  readonly operations: LiveValue<readonly Operation[]>
  readonly drafts: DraftStore
  /** Null for an unknown connection ID. */
  cluster(connectionId: string): ClusterStore | null
  metrics(connectionId: string, tasksOf: TaskScope | null): MetricsStore
  close(): void
}

/** Subscribes to connections and operations immediately, and to clusters on demand. */
export function createLiveApi(
  client: Client,
  transportStatus: LiveValue<TransportStatus>,
  reconnect: () => void,
): LiveApi {
  const queryClient = new QueryClient({
    // By default, TanStack Query pauses requests while the computer is offline. `networkMode: 'always'` prevents
    // that, because the backend usually runs on this computer.
    defaultOptions: {
      queries: { retry: shouldRetry, refetchOnWindowFocus: false, staleTime: 5_000, networkMode: 'always' },
      mutations: { networkMode: 'always' },
    },
  })
  const connections = liveValue<ConnectionList>({ list: null, error: null })
  const operations = liveValue<readonly Operation[]>([])
  const drafts = createDraftStore({ client, operations, transportStatus })
  const stores = new Map<string, ClusterStore>()
  const metrics = new Map<string, MetricsStore>()
  let lastSettingsJson = ''

  const stopConnections = keepStreamOpen({
    transportStatus,
    open: (signal) => client.connections.watch(undefined, { signal }),
    onItem: updateConnections,
    onError: (error) => connections.set({ ...connections.get(), error }),
  })
  const stopOperations = keepStreamOpen({
    transportStatus,
    open: (signal) => client.actions.watch(undefined, { signal }),
    onItem(change) {
      operations.set(mergeOperations(operations.get(), change))
      void queryClient.invalidateQueries({ queryKey: keys.audits })
    },
  })

  function updateConnections(list: readonly SavedConnection[]): void {
    const known = new Set(list.map((each) => each.connection.id))
    for (const [id, store] of stores) {
      if (known.has(id)) continue
      store.close()
      stores.delete(id)
      queryClient.removeQueries({ queryKey: keys.connection(id) })
    }
    for (const [key, store] of metrics) {
      if (known.has(key.split(' ')[0] ?? '')) continue
      store.close()
      metrics.delete(key)
    }
    // The connection list is sent again whenever a connection's state changes. Invalidate these queries only
    // if the saved settings changed.
    const saved = JSON.stringify(list.map((each) => each.connection))
    if (saved !== lastSettingsJson) {
      lastSettingsJson = saved
      void queryClient.invalidateQueries({ queryKey: keys.found })
      void queryClient.invalidateQueries({ queryKey: keys.audits })
    }
    connections.set({ list, error: null })
    for (const { connection, glance } of list)
      stores.get(connection.id)?.setConnection(connection, glance.link)
  }

  return {
    client,
    queryClient,
    transportStatus,
    reconnect,
    connections,
    operations,
    drafts,
    cluster(connectionId) {
      const known = stores.get(connectionId)
      if (known) return known
      const saved = connections.get().list?.find((each) => each.connection.id === connectionId)
      if (!saved) return null
      const store = createClusterStore({
        watch: (signal) => client.cluster.watch({ connectionId }, { signal }),
        transportStatus,
        connection: saved.connection,
        link: saved.glance.link,
        onChanges: (id, changes) => syncCache(queryClient, id, changes),
      })
      stores.set(connectionId, store)
      return store
    },
    metrics(connectionId, tasksOf) {
      const key = [connectionId, ...(tasksOf === null ? [] : [tasksOf.kind, tasksOf.id])].join(' ')
      const store =
        metrics.get(key) ??
        createMetricsStore({
          watch: (signal) => client.metrics.watch({ connectionId, tasksOf }, { signal }),
          transportStatus,
          onIdle: () => tasksOf !== null && metrics.delete(key),
        })
      metrics.set(key, store)
      return store
    },
    close() {
      stopConnections()
      stopOperations()
      drafts.close()
      for (const store of [...stores.values(), ...metrics.values()]) store.close()
      queryClient.clear()
    },
  }
}

function shouldRetry(failures: number, error: unknown): boolean {
  return failures < 2 && error instanceof AppError && error.retryable
}
