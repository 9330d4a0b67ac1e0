// Finds the services that depend on the local data of a node that is down or was removed.
import type { SwarmNode } from '../model/node.ts'
import { localData, type Service } from '../model/service.ts'
import { meetsConstraints } from './constraintMatch.ts'

/**
 * Whether the service needs the data on this node. This is true in two cases:
 * - The service has started on another node, without its data.
 * - The service has local data, is missing replicas, and has placement constraints that match this node.
 */
export function isWaitingForNode(service: Service, node: SwarmNode): boolean {
  const { mode, data, running, desired, constraints, withoutData } = service
  if (withoutData.some((task) => task.node === node.id)) return true
  const hasData = mode.kind === 'replicated' && localData(data).length > 0
  return hasData && running < desired && constraints.length > 0 && meetsConstraints(node, constraints)
}

/**
 * Returns the node ID or hostname from a placement constraint such as `node.hostname == node1`. That node may no
 * longer be in the swarm.
 */
export const findPinnedNodeReference = ({ constraints }: Service): string | undefined =>
  constraints.map((each) => /^node\.(?:hostname|id)\s*==\s*(\S+)/i.exec(each)?.[1]).find(Boolean)
