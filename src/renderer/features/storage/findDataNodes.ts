import type { SwarmNode } from '#shared/model/swarm/node.ts'

interface Candidates {
  readonly nodes: readonly SwarmNode[]
  /** Free bytes by node ID. */
  readonly freeDisk: ReadonlyMap<string, number | null>
}

/** Returns the nodes that can store an app's data. The node with the most free disk space comes first. */
export const findDataNodes = (
  placement: 'any' | 'manager' | null,
  { nodes, freeDisk }: Candidates,
): readonly SwarmNode[] =>
  placement === null
    ? []
    : nodes
        .filter(({ state, availability }) => state === 'ready' && availability === 'active')
        .filter(({ role }) => placement === 'any' || role === 'manager')
        .toSorted((a, b) => (freeDisk.get(b.id) ?? 0) - (freeDisk.get(a.id) ?? 0))
