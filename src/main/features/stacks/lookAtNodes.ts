// Queries each node for facts that managers do not have: the stack's volumes, and containers that use its
// published ports. Slow nodes are skipped.
import type { ActionTools, SeenVolume, SeenVolumes } from '../../core/actions/tools.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import { stackOf } from '../../core/docker/fields.ts'
import { engineContainers, engineVolumes, type EngineContainer } from '../storage/index.ts'
import { each } from '../../core/jobs/several.ts'
import { optionsWithDriver } from './wantedVolumes.ts'

/** For all nodes together. */
const patienceMs = 4000
/** Port checks only produce warnings, which are not worth a long wait. */
const shortPatienceMs = 1000
const atOnce = 8

/** A running container that has published a port on its node. */
export interface PortHolder {
  readonly container: string
  /** Null for a standalone container. */
  readonly service: string | null
  /** For example, `80/tcp`. */
  readonly port: string
}

export interface SeenNodes {
  readonly volumes: SeenVolumes
  /** By node ID. */
  readonly holders: ReadonlyMap<string, readonly PortHolder[]>
}

export interface NodeWish {
  /** Volume names to look for, in addition to the volumes that the stack created. */
  readonly volumes: ReadonlySet<string>
  /** For example, `80/tcp`. */
  readonly ports: ReadonlySet<string>
  /** Only these nodes; all if omitted. */
  readonly nodeIds?: readonly string[] | undefined
}

/** Lists the containers of every ready node, and its volumes if the stack has any. Never throws. */
export async function lookAtNodes(
  state: ClusterState,
  stack: string,
  { volumes: names, ports, nodeIds }: NodeWish,
  nodeHost: ActionTools['nodeHost'],
  signal: AbortSignal,
): Promise<SeenNodes> {
  const volumes = new Map<string, readonly SeenVolume[]>()
  const holders = new Map<string, readonly PortHolder[]>()
  if (names.size === 0 && ports.size === 0) return { volumes, holders }
  const patience = AbortSignal.timeout(names.size === 0 ? shortPatienceMs : patienceMs)
  const limit = AbortSignal.any([signal, patience])
  const nodes = [...state.nodes.values()].filter(
    (node) => node.state === 'ready' && (nodeIds?.includes(node.id) ?? true),
  )
  const asking = each(nodes, atOnce, async ({ id }) => {
    try {
      const engine = await (await nodeHost(id, limit)).engine(limit)
      const containers = engineContainers(engine, limit)
      const [all, there] = await Promise.all([
        containers,
        names.size === 0 ? null : engineVolumes(engine, false, limit, containers),
      ])
      holders.set(id, holdersOf(all, ports))
      if (there === null) return
      volumes.set(
        id,
        there.flatMap(({ name, driver, options, passwordMark, labels }) => {
          const owner = stackOf(labels)
          if (owner !== stack && !names.has(name)) return []
          return [{ name, stack: owner, options: optionsWithDriver(driver, options), passwordMark }]
        }),
      )
    } catch {
      // The plan reports this node as not checked. The Volumes page shows the reason.
    }
  })
  // A node that hangs must not block the plan.
  await Promise.race([
    asking,
    new Promise((resolve) => limit.addEventListener('abort', resolve, { once: true })),
  ])
  // Return copies, so that late responses cannot change the plan.
  return { volumes: new Map(volumes), holders: new Map(holders) }
}

const holdersOf = (containers: readonly EngineContainer[], ports: ReadonlySet<string>): PortHolder[] =>
  containers
    .filter(({ running }) => running)
    .flatMap(({ name, service, ports: published }) =>
      // Docker lists IPv4 and IPv6 bindings separately.
      [...new Set(published)]
        .filter((port) => ports.has(port))
        .map((port) => ({ container: name, service, port })),
    )
