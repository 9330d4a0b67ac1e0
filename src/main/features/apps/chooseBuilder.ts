// Which node builds an app. Pure.
import { AppError } from '../../../shared/errors.ts'
import type { NodeFigures } from '../../../shared/model/metrics.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'

export interface Choice {
  /** Id or host name of a node; empty: none was chosen. */
  readonly buildOn: string
  /** Id of the node that built last and has the cache. */
  readonly builtOn: string
  /** Of the node that the connection leads to. */
  readonly connected: string | undefined
  /** As they were read last; empty where nobody measures. */
  readonly figures: readonly NodeFigures[]
}

export interface Builder {
  readonly node: SwarmNode
  /** Why this one, one sentence. */
  readonly because: string
}

/** Errors: `input.invalid` at `buildOn` where the chosen one cannot build, `engine.conflict` where none can. */
export function chooseBuilder(
  nodes: Iterable<SwarmNode>,
  { buildOn, builtOn, connected, figures }: Choice,
): Builder {
  const all = [...nodes]
  if (buildOn !== '') {
    const chosen = all.find(({ id, hostname }) => id === buildOn || hostname === buildOn)
    // One that is drained may be there for nothing but builds.
    if (chosen?.state === 'ready') return { node: chosen, because: 'It was chosen to build.' }
    throw new AppError(
      'input.invalid',
      chosen === undefined
        ? 'The node that builds this app is no longer in the swarm.'
        : `${chosen.hostname} builds this app, and it is ${chosen.state}.`,
      { field: 'buildOn', hint: 'Choose another node, or none: then one with room builds.' },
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

/** Free cores times free bytes: a build wants both. 0 where it is not known. */
function roomOn({ id }: SwarmNode, figures: readonly NodeFigures[]): number {
  const found = figures.find(({ nodeId }) => nodeId === id)
  if (found === undefined) return 0
  const { cpuPercent, cores, memoryTotal, memoryUsed } = found
  if (cpuPercent === null || memoryTotal === null || memoryUsed === null) return 0
  return cores * (1 - cpuPercent / 100) * (memoryTotal - memoryUsed)
}
