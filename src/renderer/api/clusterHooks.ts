// React hooks for the current cluster, the saved connections, operations and the backend connection status.
import { createContext, useContext, useEffect, useMemo, useState, useSyncExternalStore } from 'react'
import { AppError } from '#shared/errors.ts'
import type { Operation } from '#shared/state/operation.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { memoize } from '#shared/util/memoize.ts'
import { getCapabilities } from '#shared/swarm/capabilities.ts'
import { useApi } from './ApiProvider.tsx'
import type { ClusterSnapshot, ClusterStore } from './clusterStore.ts'
import type { ConnectionList } from './liveApi.ts'
import type { LiveValue } from './liveValue.ts'
import type { TransportStatus } from './transportStatus.ts'

export type { ClusterSnapshot } from './clusterStore.ts'
export type { SavedConnection } from './liveApi.ts'

export const useLiveValue = <T>(value: LiveValue<T>): T => useSyncExternalStore(value.subscribe, value.get)

/** Every saved connection with its summary. `list` is null while loading. */
export const useConnections = (): ConnectionList => useLiveValue(useApi().connections)

/** All operations since Swarmdeck started, newest first. */
export const useOperations = (): readonly Operation[] => useLiveValue(useApi().operations)

/** The status of the renderer's connection to the backend. */
export const useTransportStatus = (): TransportStatus => useLiveValue(useApi().transportStatus)

/** The store of the current cluster. The layout component of the cluster pages provides it. */
export const ClusterContext = createContext<ClusterStore | null>(null)

/** Returns the current cluster's store without subscribing to its changes. */
export function useClusterStore(): ClusterStore {
  const store = useContext(ClusterContext)
  if (!store) throw new AppError('internal', 'useClusterStore must be used inside ClusterContext.')
  return store
}

/**
 * Returns a cluster's store and keeps it up to date while the component is mounted. Returns null for an
 * unknown connection ID.
 */
export function useLiveCluster(connectionId: string): ClusterStore | null {
  const api = useApi()
  const { list } = useConnections()
  const isKnown = list?.some((each) => each.connection.id === connectionId) ?? false
  const store = useMemo(() => (isKnown ? api.cluster(connectionId) : null), [api, connectionId, isKnown])
  useEffect(() => store?.acquire(), [store])
  return store
}

export const useConnectionId = (): string => useClusterStore().get().connection.id

/** Re-renders on every cluster change. Prefer `useClusterSelect` if only part of the state is needed. */
export const useCluster = (): ClusterSnapshot => useLiveValue(useClusterStore())

/** Re-renders only when the selected value changes according to `isEqual`. */
export function useClusterSelect<T>(
  select: (state: ClusterSnapshot) => T,
  isEqual: (a: T, b: T) => boolean = Object.is,
): T {
  const store = useClusterStore()
  const [stabilize] = useState(() => createStabilizer(isEqual))
  // React calls `get` repeatedly, so memoize the selector to run once per snapshot.
  const get = useMemo(() => {
    const selected = memoize(select)
    return () => stabilize(selected(store.get()))
  }, [stabilize, select, store])
  return useSyncExternalStore(store.subscribe, get)
}

/**
 * Creates a function that returns its previous result if the new value is equal to it. React then sees the
 * same object and skips a render.
 */
function createStabilizer<T>(isEqual: (a: T, b: T) => boolean): (value: T) => T {
  let previous: { readonly value: T } | null = null
  return (value) => {
    if (previous === null || !isEqual(previous.value, value)) previous = { value }
    return previous.value
  }
}

/** Finds a node by ID or hostname. */
export const useNode = (reference: string): SwarmNode | null =>
  useClusterSelect((state) => nodeOf(state, reference))

const noTasks: readonly Task[] = []

export const useTasksOfService = (serviceId: string): readonly Task[] =>
  useClusterSelect((state) => state.tasksByService.get(serviceId) ?? noTasks)

export const useTasksOfNode = (nodeId: string): readonly Task[] =>
  useClusterSelect((state) => state.tasksByNode.get(nodeId) ?? noTasks)

export function serviceOf(state: ClusterSnapshot, reference: string): Service | null {
  return state.servicesById.get(reference) ?? state.services.find((each) => each.name === reference) ?? null
}

export function nodeOf(state: ClusterSnapshot, reference: string): SwarmNode | null {
  return state.nodesById.get(reference) ?? state.nodes.find((each) => each.hostname === reference) ?? null
}

/** Returns the snapshots of all connected clusters, and keeps them up to date while the component is mounted. */
export function useClusterSnapshots(): readonly ClusterSnapshot[] {
  const api = useApi()
  const { list } = useConnections()
  const connected = (list ?? []).flatMap(({ connection, glance }) =>
    glance.link.state === 'connected' ? [connection.id] : [],
  )
  const ids = connected.join(' ')
  const stores = useMemo(
    () => ids.split(' ').flatMap((id) => (id === '' ? [] : (api.cluster(id) ?? []))),
    [api, ids],
  )
  useEffect(() => {
    const releases = stores.map((store) => store.acquire())
    return () => {
      for (const release of releases) release()
    }
  }, [stores])
  const [stabilize] = useState(() => createStabilizer<readonly ClusterSnapshot[]>(sameItems))
  const subscribe = useMemo(
    () => (listener: () => void) => {
      const unsubscribes = stores.map((store) => store.subscribe(listener))
      return () => {
        for (const unsubscribe of unsubscribes) unsubscribe()
      }
    },
    [stores],
  )
  return useSyncExternalStore(subscribe, () => stabilize(stores.map((store) => store.get())))
}

const sameItems = <T>(a: readonly T[], b: readonly T[]): boolean =>
  a.length === b.length && a.every((each, index) => Object.is(each, b[index]))

/** False for Docker Desktop and similar tools. See `Capabilities`. */
export const useHasServers = (): boolean =>
  useClusterSelect(({ connection, nodes }) => getCapabilities(connection, nodes).hasServers)
