// Traces a service's missing replicas back to nodes that are down, drained or paused.
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { mayStillRun, type Task } from '#shared/model/swarm/task.ts'
import { compileConstraint } from '#shared/swarm/constraintMatch.ts'
import { memoize } from '#shared/util/memoize.ts'
import { getSlotKey, newestPerSlot } from '../taskOrder.ts'

type Nodes = ReadonlyMap<string, SwarmNode>

const acceptsTasks = ({ state, availability }: SwarmNode): boolean =>
  state === 'ready' && availability === 'active'
const listUnavailable = memoize(
  (nodes: Nodes) => new Set([...nodes.values()].flatMap((node) => (acceptsTasks(node) ? [] : node.id))),
)

/**
 * Returns the IDs of the nodes that explain all of the service's missing replicas. The list is empty if any
 * replica is missing for another reason.
 * @param tasks the service's full task history
 */
export function findUnavailableNodes(
  { health, constraints }: Service,
  tasks: readonly Task[],
  nodes: Nodes,
): string[] {
  const unavailable = listUnavailable(nodes)
  if (unavailable.size === 0 || (health !== 'degraded' && health !== 'starting')) return []
  const checks = constraints.map(compileConstraint)
  const isEligible = (node: SwarmNode): boolean => checks.every((check) => check(node))
  const all = [...nodes.values()]
  if (!all.some((node) => acceptsTasks(node) && isEligible(node)))
    return all.filter(isEligible).map(({ id }) => id)
  const lost = [...Map.groupBy(tasks, getSlotKey).values()]
    // A slot that was scaled away has only ended tasks.
    .filter(
      (slot) => slot.every(({ phase }) => phase !== 'running') && slot.some(({ phase }) => phase !== 'ended'),
    )
    .map((slot) => {
      // A replacement that is still starting says nothing about the cause, but one that has failed does.
      const [last] = newestPerSlot(
        slot.filter(({ nodeId, phase }) => nodeId !== null && phase !== 'starting'),
      )
      const isLost = last !== undefined && (mayStillRun(last) || last.state === 'orphaned')
      return isLost && unavailable.has(last.nodeId ?? '') ? last.nodeId : null
    })
  return lost.every((id) => id !== null) ? [...new Set(lost)] : []
}
