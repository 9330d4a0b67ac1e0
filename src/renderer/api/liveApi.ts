// State that survives navigation: the client, the transport status, connections, operations, and one store per cluster.
import { QueryClient } from '@tanstack/react-query'
import type { Client } from '../../shared/contract/index.ts'
import { AppError, type AppErrorData } from '../../shared/errors.ts'
import type { Operation } from '../../shared/model/operation.ts'
import type { ConnectionGlance } from '../../shared/model/cluster.ts'
import type { Connection } from '../../shared/model/connection.ts'
import type { TasksOf } from '../../shared/model/metrics.ts'
import { mergeOperations } from './applyOperations.ts'
import { syncCache } from './cacheSync.ts'
import { createClusterStore, type ClusterStore } from './clusterStore.ts'
import { createFiguresStore, type FiguresStore } from './figuresStore.ts'
import { followStream } from './followStream.ts'
import { liveValue, type LiveValue } from './liveValue.ts'
import { keys } from './queries.ts'
import type { WireStatus } from './wireStatus.ts'

export interface SavedConnection {
  readonly connection: Connection
  readonly glance: ConnectionGlance
}

/** `list` is null while loading. */
export interface ConnectionList {
  readonly list: readonly SavedConnection[] | null
  readonly error: AppErrorData | null
}

export interface LiveApi {
  readonly client: Client
  readonly queryClient: QueryClient
  readonly wire: LiveValue<WireStatus>
  /** Reconnects to the backend immediately. */
  readonly retryWire: () => void
  readonly connections: LiveValue<ConnectionList>
  readonly operations: LiveValue<readonly Operation[]>
  /** Null for an unknown connection ID. */
  cluster(connectionId: string): ClusterStore | null
  figures(connectionId: string, tasksOf: TasksOf | null): FiguresStore
  close(): void
}

/** Subscribes to connections and operations immediately, and to clusters on demand. */
export function createLiveApi(client: Client, wire: LiveValue<WireStatus>, retryWire: () => void): LiveApi {
  const queryClient = new QueryClient({
    // Requests go to Swarmdeck, usually on this computer. By default, TanStack Query would pause them while the computer is offline.
    defaultOptions: {
      queries: { retry: retryable, refetchOnWindowFocus: false, staleTime: 5_000, networkMode: 'always' },
      mutations: { networkMode: 'always' },
    },
  })
  const connections = liveValue<ConnectionList>({ list: null, error: null })
  const operations = liveValue<readonly Operation[]>([])
  const stores = new Map<string, ClusterStore>()
  const figures = new Map<string, FiguresStore>()
  let lastSaved = ''

  const leaveConnections = followStream({
    wire,
    open: (signal) => client.connections.watch(undefined, { signal }),
    onItem: acceptConnections,
    onError: (error) => connections.set({ ...connections.get(), error }),
  })
  const leaveOperations = followStream({
    wire,
    open: (signal) => client.actions.watch(undefined, { signal }),
    onItem(change) {
      operations.set(mergeOperations(operations.get(), change))
      void queryClient.invalidateQueries({ queryKey: keys.audits })
    },
  })

  function acceptConnections(list: readonly SavedConnection[]): void {
    const known = new Set(list.map((each) => each.connection.id))
    for (const [id, store] of stores) {
      if (known.has(id)) continue
      store.close()
      stores.delete(id)
      queryClient.removeQueries({ queryKey: keys.connection(id) })
    }
    for (const [key, store] of figures) {
      if (known.has(key.split(' ')[0] ?? '')) continue
      store.close()
      figures.delete(key)
    }
    // The list is resent on every connection state change, but only changes to saved data invalidate these queries.
    const saved = JSON.stringify(list.map((each) => each.connection))
    if (saved !== lastSaved) {
      lastSaved = saved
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
    wire,
    retryWire,
    connections,
    operations,
    cluster(connectionId) {
      const known = stores.get(connectionId)
      if (known) return known
      const saved = connections.get().list?.find((each) => each.connection.id === connectionId)
      if (!saved) return null
      const store = createClusterStore({
        watch: (signal) => client.cluster.watch({ connectionId }, { signal }),
        wire,
        connection: saved.connection,
        link: saved.glance.link,
        onChanges: (id, changes) => syncCache(queryClient, id, changes),
      })
      stores.set(connectionId, store)
      return store
    },
    figures(connectionId, tasksOf) {
      const key = [connectionId, ...(tasksOf === null ? [] : [tasksOf.kind, tasksOf.id])].join(' ')
      const store =
        figures.get(key) ??
        createFiguresStore({
          watch: (signal) => client.metrics.watch({ connectionId, tasksOf }, { signal }),
          wire,
          onLeft: () => tasksOf !== null && figures.delete(key),
        })
      figures.set(key, store)
      return store
    },
    close() {
      leaveConnections()
      leaveOperations()
      for (const store of [...stores.values(), ...figures.values()]) store.close()
      queryClient.clear()
    },
  }
}

function retryable(failures: number, error: unknown): boolean {
  return failures < 2 && error instanceof AppError && error.retryable
}
