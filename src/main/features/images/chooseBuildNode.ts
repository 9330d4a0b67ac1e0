import { AppError } from '../../../shared/errors.ts'
import type { NodeMetrics } from '../../../shared/model/metrics.ts'
import type { SwarmNode } from '../../../shared/model/swarm/node.ts'

export interface BuilderCriteria {
  /** The ID or hostname of the build node that the user chose. If empty, Swarmdeck chooses a node. */
  readonly buildOn: string
  /** ID of the node that ran the last build and has its cache. */
  readonly builtOn: string
  /** ID of the node that Swarmdeck is connected to. */
  readonly connected: string | undefined
  /** The latest metrics of each node. Empty if metrics are not being collected. */
  readonly metrics: readonly NodeMetrics[]
}

export interface Builder {
  readonly node: SwarmNode
  /** Explains to the user why this node was chosen. */
  readonly reason: string
}

/** Throws AppError `input.invalid` if the chosen node cannot build, or `engine.conflict` if no node can. */
export function chooseBuildNode(
  nodes: Iterable<SwarmNode>,
  { buildOn, builtOn, connected, metrics }: BuilderCriteria,
): Builder {
  const all = [...nodes]
  if (buildOn !== '') {
    const chosen = all.find(({ id, hostname }) => id === buildOn || hostname === buildOn)
    // Drained nodes are allowed, because a node may be reserved for builds.
    if (chosen?.state === 'ready') return { node: chosen, reason: 'This is the selected build node.' }
    throw new AppError(
      'input.invalid',
      chosen === undefined
        ? 'The node that builds this app is no longer in the swarm.'
        : `The build node ${chosen.hostname} is ${chosen.state}.`,
      { field: 'buildOn', hint: 'Choose another node, or let Swarmdeck pick one with free capacity.' },
    )
  }
  const ready = all.filter(({ state, availability }) => state === 'ready' && availability === 'active')
  const previousBuilder = ready.find(({ id }) => id === builtOn)
  if (previousBuilder !== undefined)
    return { node: previousBuilder, reason: 'This node has the cache from the last build.' }
  const [best] = ready
    .map((node) => ({ node, capacity: freeCapacityOf(node, metrics) }))
    .filter(({ capacity }) => capacity > 0)
    .sort((a, b) => b.capacity - a.capacity)
  if (best !== undefined) return { node: best.node, reason: 'This node has the most free CPU and memory.' }
  const fallbackNode = ready.find(({ id }) => id === connected) ?? ready[0]
  if (fallbackNode === undefined)
    throw new AppError('engine.conflict', 'No node in this swarm is both ready and active.')
  return { node: fallbackNode, reason: '' }
}

/** Multiplies free CPU cores by free memory, because a build needs both. Returns 0 if unknown. */
function freeCapacityOf({ id }: SwarmNode, metrics: readonly NodeMetrics[]): number {
  const found = metrics.find(({ nodeId }) => nodeId === id)
  if (found === undefined) return 0
  const { cpuPercent, cores, memoryTotal, memoryUsed } = found
  if (cpuPercent === null || memoryTotal === null || memoryUsed === null) return 0
  return cores * (1 - cpuPercent / 100) * (memoryTotal - memoryUsed)
}
