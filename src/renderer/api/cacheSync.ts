// Invalidates TanStack Query results when the live cluster state changes.
import type { QueryClient } from '@tanstack/react-query'
import type { ClusterChange } from '#shared/state/cluster.ts'
import { keys } from './queries.ts'

/** Invalidates the affected queries. Active queries refetch immediately, and others when they are next used. */
export function syncCache(
  queryClient: QueryClient,
  connectionId: string,
  changes: readonly ClusterChange[],
): void {
  const affected = findAffectedObjects(changes)
  const invalidate = (queryKey: readonly unknown[]) => void queryClient.invalidateQueries({ queryKey })
  if (affected.everything) return invalidate(keys.connection(connectionId))
  for (const id of affected.services) invalidate(keys.service(connectionId, id))
  for (const id of affected.nodes) invalidate(keys.node(connectionId, id))
}

interface AffectedObjects {
  readonly everything: boolean
  readonly services: ReadonlySet<string>
  readonly nodes: ReadonlySet<string>
}

/** The objects that the changes affect. A task change affects its service and its node. */
export function findAffectedObjects(changes: readonly ClusterChange[]): AffectedObjects {
  const services = new Set<string>()
  const nodes = new Set<string>()
  for (const change of changes) {
    for (const each of change.services ?? []) services.add(each.id)
    for (const id of change.removed?.services ?? []) services.add(id)
    for (const each of change.nodes ?? []) nodes.add(each.id)
    for (const id of change.removed?.nodes ?? []) nodes.add(id)
    for (const each of change.tasks ?? []) {
      services.add(each.serviceId)
      if (each.nodeId !== null) nodes.add(each.nodeId)
    }
  }
  return { everything: changes.some((each) => each.reset), services, nodes }
}
