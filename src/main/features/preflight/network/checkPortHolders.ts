// Checks whether a container on a node already uses a port that a service publishes, which Swarm does not check.
// In host mode, the task would fail on that node. In ingress mode, the service would take the container's traffic.
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { PlanFinding } from '#shared/model/swarm/stack.ts'
import type { ServiceSpec } from '#shared/services/dockerSpec.ts'
import { waitAtMost, withTimeout } from '#shared/util/withTimeout.ts'
import { formatList } from '#core/actions/previewText.ts'
import { forEachConcurrent } from '#core/jobs/forEachConcurrent.ts'
import { findEligibleNodes, publishedPorts, type PublishedPort } from '../../services/index.ts'
import { listNodeContainers } from '../../storage/index.ts'
import type { Check, Facts, PortBinding, PortHolders } from '../check.ts'

export const CONVERT_HINT =
  'If this stack replaces the project, convert the project on Swarmdeck’s Stacks page, or first run docker compose down, without --volumes.'
const TIMEOUT_MS = 1000
const CONCURRENCY = 8

export const checkPortHolders: Check = async (services, facts) => {
  const { state, removedIds, isPreview, portHolders } = facts
  const addsPort = services.some(({ name, before, after }) => {
    const current = publishedPorts(name, before ?? {})
    return publishedPorts(name, after).some(
      ({ port, host }) => !current.some((each) => each.port === port && each.host === host),
    )
  })
  const holders = portHolders ?? (isPreview && addsPort ? await readPortHolders(facts) : null)
  if (holders === null) return []
  const removed = [...removedIds].flatMap((id) => state.services.get(id)?.name ?? [])
  return findPortsInUse({
    desired: services.map(({ name, after }) => ({ name, spec: after })),
    replacedServices: new Set([...services.map(({ name }) => name), ...removed]),
    nodes: [...state.nodes.values()],
    holders,
  })
}

/** Leaves out the nodes that fail or time out, because the result is only a warning. */
async function readPortHolders({ state, nodeHost, signal }: Facts): Promise<PortHolders> {
  const holders = new Map<string, PortBinding[]>()
  const deadline = withTimeout(signal, TIMEOUT_MS)
  const read = async ({ id }: SwarmNode): Promise<void> => {
    const containers = await listNodeContainers(
      await (await nodeHost(id, deadline)).engine(deadline),
      deadline,
    )
    holders.set(
      id,
      containers.flatMap(({ name, service, project, ports, running }) =>
        (running ? ports : []).map((port) => ({ container: name, service, project, port })),
      ),
    )
  }
  const nodes = [...state.nodes.values()].filter((node) => node.state === 'ready')
  await waitAtMost(
    forEachConcurrent(nodes, CONCURRENCY, (node) => read(node).catch(() => {})),
    TIMEOUT_MS,
    signal,
  )
  return holders
}

interface PortCheckContext {
  readonly desired: ReadonlyArray<{ readonly name: string; readonly spec: ServiceSpec }>
  /** Their ports are not conflicts, because the change replaces their tasks. */
  readonly replacedServices: ReadonlySet<string>
  readonly nodes: readonly SwarmNode[]
  readonly holders: PortHolders
}

/**
 * Warns about ports that another service or container already uses. Each warning covers one port and one
 * service or container, and lists the affected nodes.
 */
export function findPortsInUse({
  desired,
  replacedServices,
  nodes,
  holders,
}: PortCheckContext): PlanFinding[] {
  return desired.flatMap(({ name, spec }) =>
    publishedPorts(name, spec).flatMap((port) => {
      // The routing mesh opens an ingress port on every node, even on nodes that run no task of the service.
      const candidates = port.host ? findEligibleNodes(name, spec, nodes) : nodes
      const conflicts = candidates.flatMap(({ id, hostname }) =>
        (holders.get(id) ?? [])
          .filter((each) => each.port === port.port && isConflict(each, port, replacedServices))
          .map((holder) => ({ ...holder, hostname })),
      )
      return [...Map.groupBy(conflicts, ({ container, service }) => service ?? container).values()].map(
        (group) =>
          createPortWarning(
            port,
            [...new Set(group.map(({ hostname }) => hostname))],
            group[0]?.service ?? null,
            group[0]?.container ?? '',
            group[0]?.project,
          ),
      )
    }),
  )
}

/**
 * Ignores conflicts between an ingress port and another service. Swarm rejects those, so a separate check
 * reports them as errors.
 */
const isConflict = (
  { service }: PortBinding,
  port: PublishedPort,
  replacedServices: ReadonlySet<string>,
): boolean => service === null || (port.host && !replacedServices.has(service))

function createPortWarning(
  { service: name, port, host }: PublishedPort,
  hostnames: readonly string[],
  service: string | null,
  container: string,
  project: string | undefined,
): PlanFinding {
  const [owner, effect] =
    service !== null
      ? [`the service ${service}`, `tasks of ${name} cannot be scheduled on nodes where the port is in use`]
      : [
          `the container ${container}${project === undefined ? '' : ` of the Compose project ${project}`}`,
          host
            ? `tasks of ${name} will fail on nodes where the port is in use`
            : `the routing mesh will take over the port, so ${container} will be unreachable on that port`,
        ]
  return {
    severity: 'warning',
    code: 'plan.portHeld',
    message: `Port ${port} on ${formatList(hostnames)} is taken by ${owner}: ${effect}.`,
    hint:
      project !== undefined
        ? `${CONVERT_HINT} For a separate application, publish a different port.`
        : host
          ? `Publish a different port, free up this port, or add a constraint that keeps ${name} off these nodes.`
          : 'Publish a different port, or change the port that the existing container publishes.',
    item: name,
    place: null,
  }
}
