// Traces a service's missing replicas back to a node that is down, drained or paused.
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { Service } from '../../../shared/model/service.ts'
import { mayStillRun, type Task } from '../../../shared/model/task.ts'
import { compileConstraint } from '../../../shared/swarm/constraintMatch.ts'
import type { ClusterObjects } from '../../api/applyClusterChanges.ts'
import { slotKeyOf } from '../services/resolveTask.ts'

const acceptsTasks = ({ state, availability }: SwarmNode): boolean =>
  state === 'ready' && availability === 'active'

/**
 * Creates a function that returns the IDs of the nodes that explain all of a service's missing replicas. The
 * list is empty if any replica is missing for another reason.
 */
export function createNodeCauseFinder({
  nodes,
  tasksByService,
}: Pick<ClusterObjects, 'nodes' | 'tasksByService'>): (service: Service) => readonly string[] {
  const unavailable = new Set(nodes.flatMap((node) => (acceptsTasks(node) ? [] : node.id)))
  if (unavailable.size === 0) return () => []
  const cache = new Map<string, readonly string[]>()
  const findRequiredNodes = (constraints: readonly string[]): readonly string[] => {
    const key = constraints.join('\n')
    const cached = cache.get(key)
    if (cached !== undefined) return cached
    const checks = constraints.map(compileConstraint)
    const eligible = nodes.filter((node) => checks.every((check) => check(node)))
    const ids = eligible.some(acceptsTasks) ? [] : eligible.map(({ id }) => id)
    cache.set(key, ids)
    return ids
  }
  /** A replacement that is still starting says nothing about the cause, but one that has failed does. */
  const findLostNode = (slot: readonly Task[]): string | null => {
    const [last] = slot
      .filter(({ nodeId, phase }) => nodeId !== null && phase !== 'starting')
      .toSorted((a, b) => b.createdAt.localeCompare(a.createdAt))
    const isLost = last !== undefined && (mayStillRun(last) || last.state === 'orphaned')
    return isLost && unavailable.has(last.nodeId ?? '') ? last.nodeId : null
  }
  return ({ id, constraints }) => {
    const required = findRequiredNodes(constraints)
    if (required.length > 0) return required
    const lost = [...Map.groupBy(tasksByService.get(id) ?? [], slotKeyOf).values()]
      .filter((slot) => !slot.some(({ phase }) => phase === 'running'))
      // A slot that was scaled away keeps only ended tasks.
      .filter((slot) => slot.some(({ phase }) => phase !== 'ended'))
      .map(findLostNode)
    return lost.every((nodeId) => nodeId !== null) ? [...new Set(lost)] : []
  }
}
