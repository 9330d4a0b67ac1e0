// How many more tasks of a service find a node now, as swarmkit's scheduler would place them. Pure.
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
  /** Nodes that are ready, active and meet its constraints. */
  readonly fitting: readonly SwarmNode[]
  /** Those of them that can take one. */
  readonly open: readonly SwarmNode[]
  /** Why no more are placed, a clause for each node. */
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
