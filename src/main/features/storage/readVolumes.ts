// Streams the volumes of all nodes, grouped by name, with an update after each node responds.
import type { VolumesReading } from '../../../shared/model/volume.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import type { Engine } from '../../core/docker/engine.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import { askNodes } from '../nodes/index.ts'
import { groupVolumes } from './groupVolumes.ts'
import { engineVolumes } from './nodeVolumes.ts'
import { serviceMounts, type ServiceMounts } from './serviceMounts.ts'

// Measuring sizes may scan a whole disk, so it gets a longer timeout.
const patienceMs = 15_000
const countingMs = 180_000

export interface ReadVolumesParts {
  readonly engine: Engine
  readonly state: ClusterState
  readonly tools: Pick<ActionTools, 'nodeHost'>
  /** Saves listing the services again if the caller has just done so. */
  readonly mounts?: ServiceMounts
}

/** Yields immediately, then after each node. Throws only if the manager cannot be read. */
export async function* readVolumes(
  { engine, state, tools, mounts: known }: ReadVolumesParts,
  sized: boolean,
  signal: AbortSignal,
): AsyncGenerator<VolumesReading> {
  const mounts = known ?? (await serviceMounts(engine, signal))
  const question = {
    nodes: [...state.nodes.values()],
    tools,
    what: 'the volumes',
    patienceMs: sized ? countingMs : patienceMs,
    ask: (there: Engine, _node: object, limit: AbortSignal) => engineVolumes(there, sized, limit),
  }
  for await (const { readings, found, ended } of askNodes(question, signal)) {
    const volumes = found.flatMap(({ node, answer }) =>
      answer.map((volume) => ({ ...volume, nodeId: node.id, hostname: node.hostname })),
    )
    yield { nodes: [...readings], volumes: groupVolumes(volumes, mounts, state), sized, ended }
  }
}
