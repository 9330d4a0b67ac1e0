// A join that is interrupted before the certificate is issued leaves an unnamed node that never becomes ready.
import type { SwarmNode } from '../../../../shared/model/node.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import { removeNode } from './nodeOperations.ts'
import type { RunContext } from './stepHandler.ts'

export function findOrphanedNodes(
  nodes: readonly SwarmNode[],
  ours: ReadonlySet<string>,
): readonly SwarmNode[] {
  return nodes.filter(
    ({ id, hostname, engineVersion, state }) =>
      hostname === '' && engineVersion === '' && state !== 'ready' && !ours.has(id),
  )
}

/**
 * Removes orphaned nodes from a new swarm. In an existing swarm they are only reported, because someone else
 * may be joining a server right now.
 * @returns the real nodes, and a note about the orphaned ones (empty if there are none)
 */
export async function removeOrphanedNodes(
  context: RunContext,
  engine: Engine,
  nodes: readonly SwarmNode[],
): Promise<{ readonly nodes: readonly SwarmNode[]; readonly note: string }> {
  const { kind, nodeIds } = context.spec
  const orphaned = findOrphanedNodes(nodes, new Set(Object.values(nodeIds)))
  const named = nodes.filter((node) => !orphaned.includes(node))
  if (orphaned.length === 0) return { nodes: named, note: '' }
  const count = orphaned.length === 1 ? '1 unnamed node' : `${orphaned.length} unnamed nodes`
  if (kind === 'join') return { nodes: named, note: `. The swarm lists ${count} left by an interrupted join` }
  context.report(`Removing ${count} left by an interrupted join`)
  for (const { id } of orphaned) await removeNode(engine, id, context.signal)
  return { nodes: named, note: `. Removed ${count} left by an interrupted join` }
}
