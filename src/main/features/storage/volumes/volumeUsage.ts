// Finds the nodes that have a volume and the services that mount it. Also lists the nodes that could not
// be reached.
import { allNodes } from '#shared/actions/images.ts'
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { VolumeService } from '#shared/model/data/volume.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { Engine } from '#core/docker/engine.ts'
import { readServiceMounts } from '../mounts/serviceMounts.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { isScratch } from '#core/containers/scratchContainers.ts'
import { checkReachability } from '../../nodes/index.ts'
import { listVolumeContainers, inspectVolume, type VolumeContainer } from './volumeApi.ts'
import { findLiveCopies, type LiveCopies } from './liveCopies.ts'
import { resolveNode } from '#shared/swarm/nodeIdentity.ts'

export interface VolumeInstance {
  readonly node: SwarmNode
  readonly driver: string
  readonly options: Readonly<Record<string, string>>
  readonly holders: readonly VolumeContainer[]
}
export interface VolumeUsage extends LiveCopies {
  readonly instances: readonly VolumeInstance[]
  readonly unreachable: ReadonlyArray<{ readonly node: SwarmNode; readonly error: AppError }>
  readonly services: readonly VolumeService[]
}

const TIMEOUT_MS = 12_000

/** Accepts IDs and hostnames, or `*` for all ready nodes. Throws AppError `engine.notFound` if a node does not exist. */
export function resolveNodes(state: ClusterState, references: readonly string[]): SwarmNode[] {
  const all = [...state.nodes.values()]
  if (references.includes(allNodes)) return all.filter((node) => node.state === 'ready')
  return references.map((reference) => {
    const node = resolveNode(reference, state.nodes)
    if (node !== undefined) return node
    throw new AppError('engine.notFound', `There is no node ${reference} in this swarm.`)
  })
}

export async function readVolumeUsage(
  engine: Engine,
  state: ClusterState,
  name: string,
  tools: Pick<ActionTools, 'nodeHost'>,
  signal: AbortSignal,
): Promise<VolumeUsage> {
  const deadline = withTimeout(signal, TIMEOUT_MS)
  const nodes = [...state.nodes.values()].sort((a, b) => a.hostname.localeCompare(b.hostname))
  const requests = Promise.all(
    nodes.map(async (node) => {
      const reachability = await checkReachability(tools, node.id, signal)
      if (reachability.kind === 'failed')
        return { kind: 'unreached', node, error: reachability.error } as const
      try {
        const nodeEngine = await (await tools.nodeHost(node.id, deadline)).engine(deadline)
        const volume = await inspectVolume(nodeEngine, name, deadline)
        if (volume === null) return null
        const holders = await listVolumeContainers(nodeEngine, name, deadline, async () => engine)
        return { kind: 'held', node, driver: volume.Driver, options: volume.Options, holders } as const
      } catch (error) {
        signal.throwIfAborted()
        if (error instanceof AppError) return { kind: 'unreached', node, error } as const
        throw error
      }
    }),
  )
  const [mounts, found] = await Promise.all([readServiceMounts(engine, signal), requests])
  const results = found.filter((each) => each !== null)
  const instances = results.filter((each) => each.kind === 'held')
  const unreachable = results.filter((each) => each.kind === 'unreached')
  return withLiveNodes(name, { instances, unreachable, services: mounts.get(name) ?? [] }, state)
}

/** @param usage every node that is not in `unreachable` counts as searched */
export function withLiveNodes(
  name: string,
  usage: Omit<VolumeUsage, keyof LiveCopies>,
  state: ClusterState,
): VolumeUsage {
  const readNodes = new Set(state.nodes.keys())
  for (const { node } of usage.unreachable) readNodes.delete(node.id)
  const copies = usage.instances.map(({ node, holders, ...config }) => ({
    ...config,
    nodeId: node.id,
    isUsed: holders.some((each) => (each.running || !each.task) && !isScratch(each)),
  }))
  return { ...usage, ...findLiveCopies({ name, services: usage.services, copies, readNodes }, state) }
}
