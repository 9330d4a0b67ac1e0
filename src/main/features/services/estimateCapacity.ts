// Simulates SwarmKit's scheduler to estimate how many additional tasks of a service can be placed.
import { eligibleNodes } from '#shared/swarm/constraintMatch.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import {
  addToNode,
  assignTasks,
  loadsOf,
  findPlacementFailure,
  type Placeable,
} from '#shared/swarm/placement.ts'

export interface CapacityEstimate {
  readonly placed: number
  /** Nodes that are ready, active and meet the service's constraints. */
  readonly eligible: readonly SwarmNode[]
  /** Eligible nodes with capacity for at least one more task. */
  readonly available: readonly SwarmNode[]
  /** Why each eligible node cannot take another task. Empty if all requested tasks fit. */
  readonly reasons: readonly string[]
}

export function estimateCapacity(
  service: Placeable,
  count: number,
  nodes: ReadonlyMap<string, SwarmNode>,
  services: ReadonlyMap<string, Placeable>,
  tasks: Iterable<Task>,
): CapacityEstimate {
  const eligible = eligibleNodes(nodes.values(), service.constraints)
  const loads = loadsOf(tasks, services)
  const available = eligible.filter(
    (node) => findPlacementFailure(node, service, loads.get(node.id)) === null,
  )
  const placed = assignTasks(
    service,
    count,
    available,
    (id) => loads.get(id),
    (id) => addToNode(loads, id, service),
  )
  const reasons =
    placed >= count
      ? []
      : eligible.flatMap((node) => findPlacementFailure(node, service, loads.get(node.id))?.why ?? [])
  return { placed, eligible, available, reasons }
}
