// Finds services whose tasks are unevenly spread across eligible nodes, for example after a node comes back.
import { eligibleNodes } from './constraintMatch.ts'
import type { SwarmNode } from '../model/swarm/node.ts'
import type { Service } from '../model/swarm/service.ts'
import type { Task } from '../model/swarm/task.ts'
import { loadsOf, findPlacementFailure, type Load } from './placement.ts'

export interface UnevenService {
  readonly service: Service
  /** Task counts for the eligible nodes, highest first. */
  readonly spread: ReadonlyArray<{ readonly node: SwarmNode; readonly tasks: number }>
  /** The number of tasks that rebalancing would move. */
  readonly moves: number
}

/**
 * Returns the replicated services that rebalancing would change. Services with the most tasks to move come first.
 * Skips services with a running or paused update, because rebalancing would replace that update.
 * Also skips services with placement preferences, because they can be uneven on purpose.
 * @param tasks the active tasks of all services
 */
export function unevenServices(
  nodes: Iterable<SwarmNode>,
  services: Iterable<Service>,
  tasks: Iterable<Task>,
): UnevenService[] {
  const allNodes = [...nodes]
  const servicesById = new Map([...services].map((each) => [each.id, each]))
  const allTasks = [...tasks]
  const loads = loadsOf(allTasks, servicesById)
  const byService = Map.groupBy(allTasks, ({ serviceId }) => serviceId)
  return [...servicesById.values()]
    .filter(
      ({ mode, health, spreadOver }) =>
        mode.kind === 'replicated' &&
        ['running', 'starting', 'degraded'].includes(health) &&
        spreadOver.length === 0,
    )
    // A shortcut for large swarms: a service with at most one task per node is already balanced.
    .filter(({ id }) => hasColocatedTasks(byService.get(id) ?? []))
    .map((service) => spreadOf(service, allNodes, byService.get(service.id) ?? [], loads))
    .filter(({ moves }) => moves > 0)
    .sort((a, b) => b.moves - a.moves || a.service.name.localeCompare(b.service.name, 'en'))
}

function hasColocatedTasks(tasks: readonly Task[]): boolean {
  const seen = new Set<string>()
  return tasks.some(({ nodeId }) => {
    if (nodeId === null) return false
    if (seen.has(nodeId)) return true
    seen.add(nodeId)
    return false
  })
}

/**
 * Counts a service's tasks per node. Nodes with no task are included if they could accept one now.
 * @param tasks the tasks of this service
 * @param loads the reservations of all services
 */
export function spreadOf(
  service: Service,
  nodes: readonly SwarmNode[],
  tasks: readonly Task[],
  loads: ReadonlyMap<string, Load>,
): UnevenService {
  const activeTasks = tasks.filter(({ phase }) => phase === 'running' || phase === 'starting')
  const eligible = eligibleNodes(nodes, service.constraints)
  const nodesWithCapacity = new Set(
    eligible.filter((node) => findPlacementFailure(node, service, loads.get(node.id)) === null),
  )
  const spread = eligible
    .map((node) => ({ node, tasks: activeTasks.filter(({ nodeId }) => nodeId === node.id).length }))
    .filter((each) => each.tasks > 0 || nodesWithCapacity.has(each.node))
    .sort((a, b) => b.tasks - a.tasks || a.node.hostname.localeCompare(b.node.hostname, 'en'))
  const mean = activeTasks.length / spread.length
  // A full node can give up tasks but cannot receive any. Include it only if it has more tasks than the
  // average.
  const adjustable = spread.filter((each) => each.tasks > mean || nodesWithCapacity.has(each.node))
  return { service, spread, moves: countMoves(adjustable.map((each) => each.tasks)) }
}

/**
 * Counts the tasks that must move to reach an even spread. If the tasks do not divide evenly, the busiest
 * nodes each keep one extra task.
 * @param counts tasks per node, highest first
 */
function countMoves(counts: readonly number[]): number {
  if (counts.length < 2) return 0
  const total = counts.reduce((sum, each) => sum + each, 0)
  const share = Math.floor(total / counts.length)
  const extra = total % counts.length
  return counts.reduce((sum, each, index) => sum + Math.max(0, each - share - (index < extra ? 1 : 0)), 0)
}
