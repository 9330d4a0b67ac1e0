// Which services lie unevenly on the nodes that may run them, as after a node came back. Pure, over the live picture.
import { fittingNodes } from './constraintMatch.ts'
import type { SwarmNode } from '../model/node.ts'
import type { Service } from '../model/service.ts'
import type { Task } from '../model/task.ts'
import { loadsOf, refusalOf, type Load } from './placement.ts'

export interface UnevenService {
  readonly service: Service
  /** The nodes that may run it, fullest first, with how many of its tasks each has. */
  readonly spread: ReadonlyArray<{ readonly node: SwarmNode; readonly tasks: number }>
  /** How many tasks run on another node once they lie evenly. */
  readonly moves: number
}

/**
 * The replicated services that would move tasks if they were placed anew, most moves first. One whose update is under way
 * or stopped is left out: another change would replace it. So is one with placement preferences, which may ask for just that.
 * @param tasks the live tasks of all services
 */
export function unevenServices(
  nodes: Iterable<SwarmNode>,
  services: Iterable<Service>,
  tasks: Iterable<Task>,
): UnevenService[] {
  const all = [...nodes]
  const known = new Map([...services].map((each) => [each.id, each]))
  const live = [...tasks]
  const loads = loadsOf(live, known)
  const byService = Map.groupBy(live, ({ serviceId }) => serviceId)
  return (
    [...known.values()]
      .filter(
        ({ mode, health, spreadOver }) =>
          mode.kind === 'replicated' &&
          ['running', 'starting', 'degraded'].includes(health) &&
          spreadOver.length === 0,
      )
      // Thousands of nodes need not be held against thousands of services: one a node is as even as can be.
      .filter(({ id }) => liesTwice(byService.get(id) ?? []))
      .map((service) => spreadOf(service, all, byService.get(service.id) ?? [], loads))
      .filter(({ moves }) => moves > 0)
      .sort((a, b) => b.moves - a.moves || a.service.name.localeCompare(b.service.name, 'en'))
  )
}

function liesTwice(tasks: readonly Task[]): boolean {
  const seen = new Set<string>()
  return tasks.some(({ nodeId }) => {
    if (nodeId === null) return false
    if (seen.has(nodeId)) return true
    seen.add(nodeId)
    return false
  })
}

/**
 * How one service's tasks lie on the nodes that run it or could take one now.
 * @param tasks its own @param loads what the tasks of all services hold
 */
export function spreadOf(
  service: Service,
  nodes: readonly SwarmNode[],
  tasks: readonly Task[],
  loads: ReadonlyMap<string, Load>,
): UnevenService {
  const here = tasks.filter(({ phase }) => phase === 'running' || phase === 'starting')
  const fitting = fittingNodes(nodes, service.constraints)
  const takers = new Set(fitting.filter((node) => refusalOf(node, service, loads.get(node.id)) === null))
  const spread = fitting
    .map((node) => ({ node, tasks: here.filter(({ nodeId }) => nodeId === node.id).length }))
    .filter((each) => each.tasks > 0 || takers.has(each.node))
    .sort((a, b) => b.tasks - a.tasks || a.node.hostname.localeCompare(b.node.hostname, 'en'))
  const mean = here.length / spread.length
  // One that has few but no room for more keeps what it has.
  const open = spread.filter((each) => each.tasks > mean || takers.has(each.node))
  return { service, spread, moves: movesOf(open.map((each) => each.tasks)) }
}

/** @param counts fullest first; an even share goes up by one for the fullest where it does not come out even */
function movesOf(counts: readonly number[]): number {
  if (counts.length < 2) return 0
  const total = counts.reduce((sum, each) => sum + each, 0)
  const share = Math.floor(total / counts.length)
  const extra = total % counts.length
  return counts.reduce((sum, each, index) => sum + Math.max(0, each - share - (index < extra ? 1 : 0)), 0)
}
