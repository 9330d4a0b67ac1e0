// Published ports that a container on a node has already. Swarm knows of its own services only: a task that wants the port of
// the node fails there, and the routing mesh takes it over, since its rules come before those of containers.
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { PlanFinding } from '../../../shared/model/stack.ts'
import type { Json } from '../../core/compose/stackRequests.ts'
import { listed } from '../../core/actions/consequence.ts'
import { nodesFor, publishedPorts, type PublishedPort } from '../services/index.ts'
import type { PortHolder, SeenNodes } from './lookAtNodes.ts'

export interface HeldPortScene {
  readonly wanted: ReadonlyArray<{ readonly name: string; readonly spec: Json }>
  /** Names of the services that the stack has now: their containers make room. */
  readonly own: ReadonlySet<string>
  readonly nodes: readonly SwarmNode[]
  readonly holders: SeenNodes['holders']
}

/** One finding for each port and who has it, with all nodes where that is so. Pure. */
export function findHeldPorts({ wanted, own, nodes, holders }: HeldPortScene): PlanFinding[] {
  return wanted.flatMap(({ name, spec }) =>
    publishedPorts(name, spec).flatMap((port) => {
      // Every node takes part in the mesh, whoever runs the tasks.
      const where = port.host ? nodesFor(name, spec, nodes) : nodes
      const held = where.flatMap(({ id, hostname }) =>
        (holders.get(id) ?? [])
          .filter((each) => each.port === port.port && isInTheWay(each, port, own))
          .map(({ container, service }) => ({ hostname, container, service })),
      )
      return [...Map.groupBy(held, ({ container, service }) => service ?? container).values()].map((those) =>
        finding(
          port,
          those.map(({ hostname }) => hostname),
          those[0]?.service ?? null,
          those[0]?.container ?? '',
        ),
      )
    }),
  )
}

/** That a port of the mesh is taken by another service is an error already: Swarm refuses it. */
const isInTheWay = ({ service }: PortHolder, port: PublishedPort, own: ReadonlySet<string>): boolean =>
  service === null || (port.host && !own.has(service))

function finding(
  { service: name, port, host }: PublishedPort,
  hostnames: readonly string[],
  service: string | null,
  container: string,
): PlanFinding {
  const [who, then] =
    service !== null
      ? [`the service ${service}`, `no task of ${name} is placed there meanwhile`]
      : [
          `the container ${container}`,
          host
            ? `tasks of ${name} fail there`
            : `the routing mesh takes it over, and ${container} is no longer reached by it`,
        ]
  return {
    severity: 'warning',
    code: 'plan.portHeld',
    message: `Port ${port} on ${listed(hostnames)} is taken by ${who}: ${then}.`,
    hint: host
      ? `Publish another port, free this one, or keep ${name} off by a constraint.`
      : 'Publish another port, or give the container another one.',
    item: name,
    place: null,
  }
}
