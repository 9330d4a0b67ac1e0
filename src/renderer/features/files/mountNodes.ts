// Decides on which nodes to look for the files of a mount. Each list starts with the likeliest node.
import type { Volume } from '#shared/model/data/volume.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { meetsConstraints } from '#shared/swarm/constraintMatch.ts'

/** Running tasks come first, then tasks that have run, then tasks that were rejected or have yet to start. */
export function findTaskNodes(tasks: readonly Task[]): string[] {
  const rank = ({ phase, containerId }: Task): number =>
    phase === 'running' ? 0 : phase !== 'starting' && containerId !== null ? 1 : 2
  const sorted = tasks.toSorted((a, b) => rank(a) - rank(b) || Date.parse(b.since) - Date.parse(a.since))
  return [...new Set(sorted.flatMap(({ nodeId }) => nodeId ?? []))]
}

/** A stopped service has no tasks, so every ready node is a candidate. */
export function findHostFolderNodes(
  taskNodes: readonly string[],
  nodes: readonly SwarmNode[],
  constraints: readonly string[],
): string[] {
  const allowed = nodes.filter((node) => meetsConstraints(node, constraints))
  return [...new Set([...taskNodes, ...getReadyIds(allowed), ...getReadyIds(nodes)])]
}

export function findVolumeNodes(
  { on, kind, liveNodes = [] }: Pick<Volume, 'on' | 'kind' | 'liveNodes'>,
  nodes: readonly SwarmNode[],
): string[] {
  // Any node can mount a share that only a service defines.
  if (on.length === 0 && (kind === 'nfs' || kind === 'cifs')) return getReadyIds(nodes)
  return [...new Set([...liveNodes, ...on.map(({ nodeId }) => nodeId)])]
}

const getReadyIds = (nodes: readonly SwarmNode[]): string[] =>
  nodes.filter(({ state }) => state === 'ready').map(({ id }) => id)
