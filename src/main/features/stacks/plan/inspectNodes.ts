// Queries each node for the stack's volumes and for containers that use the stack's published ports.
// Managers do not have this information. Slow nodes are skipped.
import type { ActionTools, FoundVolume, VolumesByNode } from '../../../core/actions/actionTools.ts'
import type { ClusterState } from '../../../core/state/clusterState.ts'
import { stackOf } from '../../../core/docker/fieldSchemas.ts'
import { listNodeContainers, listNodeVolumes, type EngineContainer } from '../../storage/index.ts'
import { forEachConcurrent } from '../../../core/jobs/forEachConcurrent.ts'
import { optionsWithDriver } from './desiredVolumes.ts'
import { withTimeout } from '../../../../shared/util/withTimeout.ts'

/** Total timeout for inspecting all nodes. */
const TIMEOUT_MS = 4000
/** A shorter timeout applies if only ports are checked, because a port conflict is just a warning. */
const PORTS_ONLY_TIMEOUT_MS = 1000
const CONCURRENCY = 8

/** A running container that has published a port on its node. */
export interface PortBinding {
  readonly container: string
  /** Null for a standalone container. */
  readonly service: string | null
  /** For example, `80/tcp`. */
  readonly port: string
}

export interface NodeInspection {
  readonly volumes: VolumesByNode
  /** The containers that use the requested ports, by node ID. */
  readonly holders: ReadonlyMap<string, readonly PortBinding[]>
}

export interface NodeQuery {
  /** Volume names to look for, in addition to the volumes that the stack created. */
  readonly volumes: ReadonlySet<string>
  /** The published ports to look for, such as `80/tcp`. */
  readonly ports: ReadonlySet<string>
  /** The nodes to inspect. Defaults to all nodes. */
  readonly nodeIds?: readonly string[] | undefined
}

/** Never throws. Nodes that are not ready, return an error or time out are left out of the result. */
export async function inspectNodes(
  state: ClusterState,
  stack: string,
  { volumes: names, ports, nodeIds }: NodeQuery,
  nodeHost: ActionTools['nodeHost'],
  signal: AbortSignal,
): Promise<NodeInspection> {
  const volumes = new Map<string, readonly FoundVolume[]>()
  const holders = new Map<string, readonly PortBinding[]>()
  if (names.size === 0 && ports.size === 0) return { volumes, holders }
  const deadline = withTimeout(signal, names.size === 0 ? PORTS_ONLY_TIMEOUT_MS : TIMEOUT_MS)
  const nodes = [...state.nodes.values()].filter(
    (node) => node.state === 'ready' && (nodeIds?.includes(node.id) ?? true),
  )
  const inspection = forEachConcurrent(nodes, CONCURRENCY, async ({ id }) => {
    try {
      const engine = await (await nodeHost(id, deadline)).engine(deadline)
      const containers = listNodeContainers(engine, deadline)
      const [nodeContainers, nodeVolumes] = await Promise.all([
        containers,
        names.size === 0 ? null : listNodeVolumes(engine, false, deadline, containers),
      ])
      holders.set(id, findPortBindings(nodeContainers, ports))
      if (nodeVolumes === null) return
      volumes.set(
        id,
        nodeVolumes.flatMap(({ name, driver, options, passwordMark, labels }) => {
          const owner = stackOf(labels)
          if (owner !== stack && !names.has(name)) return []
          return [{ name, stack: owner, options: optionsWithDriver(driver, options), passwordMark }]
        }),
      )
    } catch {
      // Ignore the error. The plan reports this node as not checked, and the Volumes page shows the reason.
    }
  })
  // A node that hangs must not block the plan.
  await Promise.race([
    inspection,
    new Promise((resolve) => deadline.addEventListener('abort', resolve, { once: true })),
  ])
  // Return copies of the maps, because a node that responds after the timeout still writes to the originals.
  return { volumes: new Map(volumes), holders: new Map(holders) }
}

const findPortBindings = (
  containers: readonly EngineContainer[],
  ports: ReadonlySet<string>,
): PortBinding[] =>
  containers
    .filter(({ running }) => running)
    .flatMap(({ name, service, ports: published }) =>
      // Remove duplicates, because Docker lists a port's IPv4 and IPv6 bindings separately.
      [...new Set(published)]
        .filter((port) => ports.has(port))
        .map((port) => ({ container: name, service, port })),
    )
