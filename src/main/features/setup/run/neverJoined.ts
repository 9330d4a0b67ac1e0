// What a join leaves in the list that was cut between the engine's request and its certificate: a node without a name that
// no machine is, and that never comes.
import type { SwarmNode } from '../../../../shared/model/node.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import { removeNode } from './nodeObject.ts'
import type { RunContext } from './work.ts'

/** Nodes that no engine ever described and that are none of ours. Pure. */
export function neverJoinedOf(nodes: readonly SwarmNode[], ours: ReadonlySet<string>): readonly SwarmNode[] {
  return nodes.filter(
    ({ id, hostname, engineVersion, state }) =>
      hostname === '' && engineVersion === '' && state !== 'ready' && !ours.has(id),
  )
}

/**
 * Takes them out of the list of a swarm made here. In one that was there before, somebody else may be joining a machine at
 * this very moment: there they stay, and are only named. DELETE /nodes/{id}?force=1.
 * @returns the nodes that are some machine, and what is to be said of the others (empty where there are none)
 */
export async function forgetNeverJoined(
  context: RunContext,
  engine: Engine,
  nodes: readonly SwarmNode[],
): Promise<{ readonly nodes: readonly SwarmNode[]; readonly said: string }> {
  const { kind, nodeIds } = context.scene
  const neverJoined = neverJoinedOf(nodes, new Set(Object.values(nodeIds)))
  const named = nodes.filter((node) => !neverJoined.includes(node))
  if (neverJoined.length === 0) return { nodes: named, said: '' }
  const count =
    neverJoined.length === 1 ? 'one node without a name' : `${neverJoined.length} nodes without a name`
  if (kind === 'join')
    return { nodes: named, said: `. The swarm lists ${count}, left by a join that was cut` }
  context.say(`Removing ${count} that a cut join left in the list`)
  for (const { id } of neverJoined) await removeNode(engine, id, context.signal)
  return { nodes: named, said: `. Removed ${count} that a cut join had left in the list` }
}
