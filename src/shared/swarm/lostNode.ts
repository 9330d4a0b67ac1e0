// Finds the services that depend on the data of a node that is down or was removed.
import type { SwarmNode } from '../model/swarm/node.ts'
import { localData, type Service, type ServiceData } from '../model/swarm/service.ts'
import { meetsConstraints } from './constraintMatch.ts'

/** The volumes and host paths that a service needs on its node, including read-only ones. */
export const nodeBoundSources = (data: ServiceData): string[] => [
  ...localData(data),
  ...(data.readOnlyPaths ?? []),
]

/** Whether Docker rejects the service's tasks because their node lacks a host path. */
export const isMissingHostPath = ({ reason }: Service): boolean =>
  /bind source path does not exist|failed to mount local volume.*no such file/i.test(reason?.engine ?? '')

/**
 * Whether the service needs the data on this node. This is true in two cases:
 * - The service has started on another node, without its data.
 * - The service has local data and is missing replicas, either because of constraints that match this node, or
 *   because the other nodes lack its host path.
 */
export function isWaitingForNode(service: Service, node: SwarmNode): boolean {
  const { mode, data, running, desired, constraints, withoutData } = service
  if (withoutData.some((task) => task.node === node.id)) return true
  const hasData = mode.kind === 'replicated' && nodeBoundSources(data).length > 0
  const isBound = constraints.length > 0 || isMissingHostPath(service)
  return hasData && running < desired && isBound && meetsConstraints(node, constraints)
}

/**
 * Returns the node ID or hostname from a placement constraint such as `node.hostname == node1`. That node may no
 * longer be in the swarm.
 */
export const findPinnedNodeReference = ({
  constraints,
}: {
  readonly constraints: readonly string[]
}): string | undefined =>
  constraints.map((each) => /^node\.(?:hostname|id)\s*==\s*(\S+)/i.exec(each)?.[1]).find(Boolean)
