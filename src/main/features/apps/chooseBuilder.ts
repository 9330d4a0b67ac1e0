import { AppError } from '../../../shared/errors.ts'
import type { NodeFigures } from '../../../shared/model/metrics.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'

export interface Choice {
  /** ID or hostname of the node that the user chose. Empty selects one automatically. */
  readonly buildOn: string
  /** ID of the node that ran the last build and has its cache. */
  readonly builtOn: string
  /** ID of the node that Swarmdeck is connected to. */
  readonly connected: string | undefined
  /** The most recent sample. Empty if metrics are not being collected. */
  readonly figures: readonly NodeFigures[]
}

export interface Builder {
  readonly node: SwarmNode
  /** One sentence, shown to the user. */
  readonly because: string
}

/** Throws `input.invalid` at `buildOn` if the chosen node cannot build, or `engine.conflict` if no node can. */
export function chooseBuilder(
  nodes: Iterable<SwarmNode>,
  { buildOn, builtOn, connected, figures }: Choice,
): Builder {
  const all = [...nodes]
  if (buildOn !== '') {
    const chosen = all.find(({ id, hostname }) => id === buildOn || hostname === buildOn)
    // Drained nodes are allowed, because a node may be reserved for builds.
    if (chosen?.state === 'ready') return { node: chosen, because: 'It is the selected build node.' }
    throw new AppError(
      'input.invalid',
      chosen === undefined
        ? 'The node that builds this app is no longer in the swarm.'
        : `The build node ${chosen.hostname} is ${chosen.state}.`,
      { field: 'buildOn', hint: 'Choose another node, or let Swarmdeck pick one with free capacity.' },
    )
  }
  const ready = all.filter(({ state, availability }) => state === 'ready' && availability === 'active')
  const last = ready.find(({ id }) => id === builtOn)
  if (last !== undefined) return { node: last, because: 'It has the cache of the last build.' }
  const [roomiest] = ready
    .map((node) => ({ node, room: roomOn(node, figures) }))
    .filter(({ room }) => room > 0)
    .sort((a, b) => b.room - a.room)
  if (roomiest !== undefined) return { node: roomiest.node, because: 'It has the most free CPU and memory.' }
  const other = ready.find(({ id }) => id === connected) ?? ready[0]
  if (other === undefined) throw new AppError('engine.conflict', 'No node of this swarm is ready and active.')
  return { node: other, because: '' }
}

/** Free cores times free bytes, because a build needs both. Returns 0 if unknown. */
function roomOn({ id }: SwarmNode, figures: readonly NodeFigures[]): number {
  const found = figures.find(({ nodeId }) => nodeId === id)
  if (found === undefined) return 0
  const { cpuPercent, cores, memoryTotal, memoryUsed } = found
  if (cpuPercent === null || memoryTotal === null || memoryUsed === null) return 0
  return cores * (1 - cpuPercent / 100) * (memoryTotal - memoryUsed)
}
