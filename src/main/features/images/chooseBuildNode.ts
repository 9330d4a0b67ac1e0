import { AppError } from '#shared/errors.ts'
import { optionFix } from '#shared/fix.ts'
import type { NodeMetrics } from '#shared/model/metrics.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { GIB } from '#shared/util/unitSizes.ts'

export interface BuilderCriteria {
  /** The ID or hostname of the build node that the user chose. If empty, Swarmdeck chooses a node. */
  readonly buildOn: string
  /** ID of the node that ran the last build and has its cache. */
  readonly builtOn: string
  /** ID of the node that Swarmdeck is connected to. */
  readonly connected: string | undefined
  /** The latest metrics of each node. Empty if metrics are not being collected. */
  readonly metrics: readonly NodeMetrics[]
  /** IDs of the nodes that responded and can exchange images. */
  readonly linked?: readonly string[]
}

export interface Builder {
  readonly node: SwarmNode
  /** Explains to the user why this node was chosen. */
  readonly reason: string
}

/** Throws AppError `input.invalid` if the chosen node cannot build, or `engine.conflict` if no node can. */
export function chooseBuildNode(
  nodes: Iterable<SwarmNode>,
  { buildOn, builtOn, connected, metrics, linked = [] }: BuilderCriteria,
): Builder {
  const all = [...nodes]
  if (buildOn !== '') {
    const chosen = all.find(({ id, hostname }) => id === buildOn || hostname === buildOn)
    // Drained nodes are allowed, because a node may be reserved for builds.
    if (chosen?.state === 'ready') return { node: chosen, reason: 'This is the selected build node.' }
    throw buildNodeError(chosen?.hostname ?? buildOn, `is ${chosen?.state ?? 'not in the swarm'}`)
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
  // The manager may already have tasks, so it must be able to receive and run the worker's image.
  const [worker] = ready
    .filter((node) => node.role === 'worker' && hasSamePlatform(node, fallbackNode))
    .filter(({ id }) => linked.includes(id) && linked.includes(fallbackNode.id))
    // The order depends only on the swarm, so that every installation finds the cache of the last build.
    .sort(
      (a, b) =>
        Math.round(b.memoryBytes / GIB) - Math.round(a.memoryBytes / GIB) ||
        Date.parse(a.createdAt) - Date.parse(b.createdAt),
    )
  return { node: worker ?? fallbackNode, reason: '' }
}

export const hasSamePlatform = (a: SwarmNode, b: SwarmNode): boolean =>
  a.os === b.os && a.architecture === b.architecture

export const buildNodeError = (name: string, problem: string): AppError =>
  new AppError('input.invalid', `The build node ${name} ${problem}.`, {
    field: 'buildOn',
    hint: 'Build on another node.',
    fixes: [optionFix('buildNode')],
  })

/** Multiplies free CPU cores by free memory, because a build needs both. Returns 0 if unknown. */
function freeCapacityOf({ id }: SwarmNode, metrics: readonly NodeMetrics[]): number {
  const found = metrics.find(({ nodeId }) => nodeId === id)
  if (found === undefined) return 0
  const { cpuPercent, cores, memoryTotal, memoryUsed } = found
  if (cpuPercent === null || memoryTotal === null || memoryUsed === null) return 0
  return cores * (1 - cpuPercent / 100) * (memoryTotal - memoryUsed)
}
