// Asks the nodes, over their own links, for what only they know: which volumes of a stack they have, and which containers hold
// ports that it publishes. Nodes that do not answer soon are left out.
import type { ActionTools, SeenVolume, SeenVolumes } from '../../core/actions/tools.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import { stackOf } from '../../core/docker/fields.ts'
import { engineContainers, engineVolumes, type EngineContainer } from '../storage/index.ts'
import { each } from '../../core/jobs/several.ts'
import { optionsWithDriver } from './wantedVolumes.ts'

/** A plan waits no longer than this for all nodes together; milliseconds. */
const patienceMs = 4000
/** The same where only ports are asked for: a warning more is not worth a long wait. */
const shortPatienceMs = 1000
const atOnce = 8

/** A running container that has published a port on its node. */
export interface PortHolder {
  readonly container: string
  /** The swarm service whose task it is, or null. */
  readonly service: string | null
  /** As in `80/tcp`. */
  readonly port: string
}

export interface SeenNodes {
  readonly volumes: SeenVolumes
  /** By the node's id. */
  readonly holders: ReadonlyMap<string, readonly PortHolder[]>
}

export interface NodeWish {
  /** Names, besides those that the stack made. */
  readonly volumes: ReadonlySet<string>
  /** As in `80/tcp`. */
  readonly ports: ReadonlySet<string>
  /** Only these nodes; all if omitted. */
  readonly nodeIds?: readonly string[] | undefined
}

/** GET /containers/json of every node that is ready, and GET /volumes where the stack has any. Never fails. */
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
      // What cannot be asked is told as unread; the volumes page says why.
    }
  })
  // A node that neither answers nor refuses must not hold the plan.
  await Promise.race([
    asking,
    new Promise((resolve) => limit.addEventListener('abort', resolve, { once: true })),
  ])
  // What still comes in is too late for this plan.
  return { volumes: new Map(volumes), holders: new Map(holders) }
}

const holdersOf = (containers: readonly EngineContainer[], ports: ReadonlySet<string>): PortHolder[] =>
  containers
    .filter(({ running }) => running)
    .flatMap(({ name, service, ports: published }) =>
      // IPv4 and IPv6 are listed one by one.
      [...new Set(published)]
        .filter((port) => ports.has(port))
        .map((port) => ({ container: name, service, port })),
    )
