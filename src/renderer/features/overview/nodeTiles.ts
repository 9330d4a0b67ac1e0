// Selects and orders the nodes and tasks for the node map.
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { byName } from '#shared/text/naturalSort.ts'
import type { ClusterObjects } from '#api/applyClusterChanges.ts'
import { currentTasks } from '#ui/status/taskPhases.ts'
import { nodeStatus, type LabeledStatus } from '#ui/status/status.ts'
import { findWorstSeverity, type Severities, type Severity } from '../problems/problemSeverities.ts'

export interface NodeTileData {
  readonly node: SwarmNode
  readonly severity: Severity | null
  readonly status: LabeledStatus
  /** Excludes finished tasks. */
  readonly tasks: readonly Task[]
}

export interface NodeTiles {
  readonly tiles: readonly NodeTileData[]
  /** The number of nodes that are omitted to keep the map readable. */
  readonly hidden: number
  /** How many of the omitted nodes are unhealthy. */
  readonly hiddenUnhealthy: number
}

/**
 * Returns up to `max` tiles, with managers first and then by name. If not all nodes fit, unhealthy nodes move
 * to the front so that they stay visible.
 */
export function nodeTiles(
  objects: Pick<ClusterObjects, 'nodes' | 'tasksByNode'>,
  max: number,
  severities: Severities = new Map(),
): NodeTiles {
  const rank = ({ severity, status: { status } }: NodeTileData): number =>
    status === 'bad' ? 0 : severity !== null ? 1 : status === 'ok' ? 3 : 2
  const all = objects.nodes.map((node): NodeTileData => {
    const tasks = currentTasks(objects.tasksByNode.get(node.id) ?? [])
    return {
      node,
      tasks,
      status: nodeStatus(node, tasks.length),
      severity: findWorstSeverity(severities, [`node ${node.id}`, `node ${node.hostname}`]),
    }
  })
  const sorted = [...all].sort(
    (a, b) =>
      (all.length > max ? rank(a) - rank(b) : 0) ||
      roleRank(a) - roleRank(b) ||
      byName(a.node.hostname, b.node.hostname),
  )
  const hidden = sorted.slice(max)
  return {
    tiles: sorted.slice(0, max),
    hidden: hidden.length,
    hiddenUnhealthy: hidden.filter(({ status }) => status.status !== 'ok').length,
  }
}

const roleRank = ({ node }: NodeTileData): number => (node.manager === null ? 1 : 0)
