// Streams the volumes of all nodes, grouped by name, with an update after each node responds.
import type { VolumeInventory } from '#shared/model/data/volume.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { queryNodes } from '../../nodes/index.ts'
import { groupVolumes } from './groupVolumes.ts'
import { withLiveCopies } from './liveCopies.ts'
import { listNodeContainers, listNodeVolumes, type EngineContainer } from './nodeVolumes.ts'
import { readServiceMounts, type ServiceMounts } from '../mounts/serviceMounts.ts'

// Measuring volume sizes may scan a whole disk, so it uses the longer `SIZED_TIMEOUT_MS`.
const TIMEOUT_MS = 15_000
const SIZED_TIMEOUT_MS = 180_000

export interface ReadVolumesDeps {
  readonly engine: Engine
  readonly state: ClusterState
  readonly tools: Pick<ActionTools, 'nodeHost'>
  /** If the caller has already read the services' mounts, passing them here saves a request. */
  readonly mounts?: ServiceMounts
  /** Receives the containers of each node whose volumes were read. */
  readonly onContainers?: (nodeId: string, containers: readonly EngineContainer[]) => void
}

/**
 * Yields an initial result when the services are read, then an update after each node responds. Throws only if
 * the request to the manager fails.
 */
export async function* readVolumes(
  { engine, state, tools, mounts: providedMounts, onContainers }: ReadVolumesDeps,
  sized: boolean,
  signal: AbortSignal,
): AsyncGenerator<VolumeInventory> {
  const mounts = Promise.resolve(providedMounts ?? readServiceMounts(engine, signal))
  const query = {
    nodes: [...state.nodes.values()].filter(({ id }) => state.dataFacts?.rejoined?.has(id) !== true),
    tools,
    subject: 'the volumes',
    timeoutMs: sized ? SIZED_TIMEOUT_MS : TIMEOUT_MS,
    alongside: mounts,
    query: async (nodeEngine: Engine, { id }: { readonly id: string }, deadline: AbortSignal) => {
      const containers = listNodeContainers(nodeEngine, deadline)
      const volumes = await listNodeVolumes(nodeEngine, sized, deadline, containers)
      onContainers?.(id, await containers)
      return volumes
    },
  }
  for await (const { readings, found, ended } of queryNodes(query, signal)) {
    const volumes = found.flatMap(({ node, answer }) =>
      answer.map((volume) => ({ ...volume, nodeId: node.id, hostname: node.hostname })),
    )
    const readNodes = new Set(found.map(({ node }) => node.id))
    const groups = groupVolumes(volumes, await mounts, state).map((each) =>
      withLiveCopies(each, state, readNodes),
    )
    yield { nodes: [...readings], volumes: groups, sized, ended }
  }
}
