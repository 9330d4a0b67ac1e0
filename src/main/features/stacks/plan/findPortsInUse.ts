// Checks whether a container on a node already uses a port that the stack publishes. Swarm does not check for
// this conflict. In host mode, the task would fail on that node. In ingress mode, the service would take over
// the container's traffic.
import type { SwarmNode } from '../../../../shared/model/swarm/node.ts'
import type { PlanFinding } from '../../../../shared/model/swarm/stack.ts'
import type { ServiceSpec } from '../../../../shared/services/dockerSpec.ts'
import { formatList } from '../../../core/actions/previewText.ts'
import { findEligibleNodes, publishedPorts, type PublishedPort } from '../../services/index.ts'
import type { PortBinding, NodeInspection } from './inspectNodes.ts'
import { CONVERT_HINT } from './convertHint.ts'

export interface PortCheckContext {
  readonly desired: ReadonlyArray<{ readonly name: string; readonly spec: ServiceSpec }>
  /** The stack's current services. Their ports are not conflicts, because the deploy replaces their tasks. */
  readonly stackServices: ReadonlySet<string>
  readonly nodes: readonly SwarmNode[]
  readonly holders: NodeInspection['holders']
}

/**
 * Warns about ports that another service or container already uses. Each warning covers one port and one
 * service or container, and lists the affected nodes.
 */
export function findPortsInUse({ desired, stackServices, nodes, holders }: PortCheckContext): PlanFinding[] {
  return desired.flatMap(({ name, spec }) =>
    publishedPorts(name, spec).flatMap((port) => {
      // The routing mesh opens an ingress port on every node, even on nodes that run no task of the service.
      const candidates = port.host ? findEligibleNodes(name, spec, nodes) : nodes
      const conflicts = candidates.flatMap(({ id, hostname }) =>
        (holders.get(id) ?? [])
          .filter((each) => each.port === port.port && isConflict(each, port, stackServices))
          .map((holder) => ({ ...holder, hostname })),
      )
      return [...Map.groupBy(conflicts, ({ container, service }) => service ?? container).values()].map(
        (group) =>
          createPortWarning(
            port,
            group.map(({ hostname }) => hostname),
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
  stackServices: ReadonlySet<string>,
): boolean => service === null || (port.host && !stackServices.has(service))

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
