// Simulates SwarmKit's scheduler to estimate how many additional tasks of a service can be placed.
import { fittingNodes } from '../../../shared/swarm/constraintMatch.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { Task } from '../../../shared/model/task.ts'
import {
  add,
  emptyLoad,
  giveOut,
  loadsOf,
  refusalOf,
  type Placeable,
} from '../../../shared/swarm/placement.ts'

export interface Room {
  readonly placed: number
  /** Nodes that are ready, active and meet the service's constraints. */
  readonly fitting: readonly SwarmNode[]
  /** Eligible nodes with capacity for at least one more task. */
  readonly open: readonly SwarmNode[]
  /** Why no more tasks can be placed: one clause per node. */
  readonly why: readonly string[]
}

export function roomFor(
  service: Placeable,
  more: number,
  nodes: ReadonlyMap<string, SwarmNode>,
  services: ReadonlyMap<string, Placeable>,
  tasks: Iterable<Task>,
): Room {
  const fitting = fittingNodes(nodes.values(), service.constraints)
  const loads = loadsOf(tasks, services)
  const open = fitting.filter((node) => refusalOf(node, service, loads.get(node.id)) === null)
  const placed = giveOut(
    service,
    more,
    open,
    (id) => loads.get(id),
    (id) => {
      const load = loads.get(id) ?? emptyLoad()
      loads.set(id, load)
      add(load, service)
    },
  )
  const why =
    placed >= more ? [] : fitting.flatMap((node) => refusalOf(node, service, loads.get(node.id))?.why ?? [])
  return { placed, fitting, open, why }
}
