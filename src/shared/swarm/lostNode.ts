// Finds the services whose local data is on a lost node.
import type { SwarmNode } from '../model/node.ts'
import type { Service } from '../model/service.ts'
import { meetsConstraints } from './constraintMatch.ts'

/** Whether a service with local data cannot start without the node, or has started elsewhere without its data. */
export function isWaitingForNode(service: Service, node: SwarmNode): boolean {
  const { mode, data, running, desired, constraints, withoutData } = service
  if (withoutData.some((task) => task.node === node.id)) return true
  const hasData = mode.kind === 'replicated' && data.localVolumes.length > 0
  return hasData && running < desired && constraints.length > 0 && meetsConstraints(node, constraints)
}

/** Returns the ID or hostname in a constraint that pins the service. The node may have been removed from the swarm. */
export const findPinnedNodeReference = ({ constraints }: Service): string | undefined =>
  constraints.map((each) => /^node\.(?:hostname|id)\s*==\s*(\S+)/i.exec(each)?.[1]).find(Boolean)
