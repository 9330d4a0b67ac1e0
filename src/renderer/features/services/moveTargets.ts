import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { formatPreciseBytes } from '#shared/text/units.ts'

interface MoveContext {
  readonly tasks: readonly Task[]
  readonly freeDisk: ReadonlyMap<string, number>
  readonly draining: readonly string[]
}

/**
 * Lists the nodes that a service can be moved to, as dropdown options. Unavailable nodes come last, and their
 * labels give the reason. Only basic checks run here; previewing the move checks the chosen node further.
 */
export function listMoveTargets(nodes: readonly SwarmNode[], context: MoveContext) {
  return nodes
    .map((node) => {
      const reason = getUnavailableReason(node, context)
      const free = context.freeDisk.get(node.id)
      const space = free === undefined ? '' : `, ${formatPreciseBytes(free)} free`
      const label = `${node.hostname}${reason === null ? space : ` (${reason})`}`
      return { value: node.id, label, disabled: reason !== null }
    })
    .toSorted((a, b) => Number(a.disabled) - Number(b.disabled))
}

function getUnavailableReason(
  { id, hostname, state, availability }: SwarmNode,
  { tasks, draining }: MoveContext,
) {
  if (tasks.some((task) => task.nodeId === id && task.desiredState === 'running')) return 'current node'
  if (state !== 'ready') return state
  if (availability !== 'active') return availability === 'drain' ? 'drained' : 'paused'
  return draining.includes(id) || draining.includes(hostname) ? 'will be drained' : null
}
