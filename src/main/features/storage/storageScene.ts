// Finds the nodes that have a volume, the nodes that are unreachable, and the services that mount it.
import { allNodes } from '../../../shared/actions/images.ts'
import { AppError } from '../../../shared/errors.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { VolumeService } from '../../../shared/model/volume.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { serviceMounts } from './serviceMounts.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { reachOf } from '../nodes/index.ts'
import { holdersOf, volumeOn, type Holder } from './volumeVerbs.ts'

export interface HeldVolume {
  readonly node: SwarmNode
  readonly driver: string
  readonly options: Readonly<Record<string, string>>
  readonly holders: readonly Holder[]
}
export interface VolumeScene {
  readonly held: readonly HeldVolume[]
  readonly unreached: ReadonlyArray<{ readonly node: SwarmNode; readonly error: AppError }>
  readonly services: readonly VolumeService[]
}

const patienceMs = 12_000

/** Accepts IDs and hostnames, or `*` for all ready nodes. Errors: `engine.notFound`. */
export function nodesOf(state: ClusterState, references: readonly string[]): SwarmNode[] {
  const all = [...state.nodes.values()]
  if (references.includes(allNodes)) return all.filter((node) => node.state === 'ready')
  return references.map((reference) => {
    const node = all.find(({ id }) => id === reference) ?? all.find(({ hostname }) => hostname === reference)
    if (node !== undefined) return node
    throw new AppError('engine.notFound', `There is no node ${reference} in this swarm.`)
  })
}

export async function volumeScene(
  engine: Engine,
  state: ClusterState,
  name: string,
  tools: Pick<ActionTools, 'nodeHost'>,
  signal: AbortSignal,
): Promise<VolumeScene> {
  const limit = AbortSignal.any([signal, AbortSignal.timeout(patienceMs)])
  const nodes = [...state.nodes.values()].sort((a, b) => a.hostname.localeCompare(b.hostname))
  const asked = Promise.all(
    nodes.map(async (node) => {
      const reach = await reachOf(tools, node.id, signal)
      if (reach.kind === 'failed') return { kind: 'unreached', node, error: reach.error } as const
      try {
        const there = await (await tools.nodeHost(node.id, limit)).engine(limit)
        const volume = await volumeOn(there, name, limit)
        if (volume === null) return null
        const holders = await holdersOf(there, name, limit)
        return { kind: 'held', node, driver: volume.Driver, options: volume.Options, holders } as const
      } catch (error) {
        signal.throwIfAborted()
        if (error instanceof AppError) return { kind: 'unreached', node, error } as const
        throw error
      }
    }),
  )
  const [mounts, found] = await Promise.all([serviceMounts(engine, signal), asked])
  const known = found.filter((each) => each !== null)
  return {
    held: known.filter((each) => each.kind === 'held'),
    unreached: known.filter((each) => each.kind === 'unreached'),
    services: mounts.get(name) ?? [],
  }
}
