// Selects and orders the nodes and tasks for the node map.
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { Task } from '../../../shared/model/task.ts'
import { byName } from '../../../shared/text/byName.ts'
import type { ClusterObjects } from '../../api/applyChanges.ts'
import { presentTasks } from '../../ui/phases.ts'
import { nodeStatus, type StatusAndWord } from '../../ui/status.ts'

export interface NodeTileFacts {
  readonly node: SwarmNode
  readonly status: StatusAndWord
  /** Excludes finished tasks. */
  readonly tasks: readonly Task[]
}

export interface NodeTiles {
  readonly tiles: readonly NodeTileFacts[]
  /** The number of nodes that are omitted to keep the map readable. */
  readonly left: number
  /** How many of the omitted nodes are unhealthy. */
  readonly leftUnwell: number
}

/**
 * Managers first, then by name. With more than `max` nodes, unhealthy nodes come first, so that none is hidden
 * while a healthy node is shown.
 */
export function nodeTiles(objects: Pick<ClusterObjects, 'nodes' | 'tasksByNode'>, most: number): NodeTiles {
  const all = objects.nodes.map((node): NodeTileFacts => {
    const tasks = presentTasks(objects.tasksByNode.get(node.id) ?? [])
    return { node, tasks, status: nodeStatus(node, tasks.length) }
  })
  const sorted = [...all].sort(
    (a, b) =>
      (all.length > most ? rank(a) - rank(b) : 0) ||
      roleRank(a) - roleRank(b) ||
      byName(a.node.hostname, b.node.hostname),
  )
  const hidden = sorted.slice(most)
  return {
    tiles: sorted.slice(0, most),
    left: hidden.length,
    leftUnwell: hidden.filter(({ status }) => status.status !== 'ok').length,
  }
}

const roleRank = ({ node }: NodeTileFacts): number => (node.manager === null ? 1 : 0)

const rank = ({ status }: NodeTileFacts): number =>
  status.status === 'bad' ? 0 : status.status === 'ok' ? 2 : 1
