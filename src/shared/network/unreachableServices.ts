// Finds the services that cannot reach each other when packets between two nodes are dropped.
import type { BrokenRoute } from '../model/setup/networkTest.ts'
import type { Service } from '../model/swarm/service.ts'
import type { Task } from '../model/swarm/task.ts'

export interface UnreachableServices {
  /** The name of the source service. */
  readonly from: string
  /** The names of the services that the source service cannot reach. */
  readonly to: readonly string[]
  /** `fromNode` and `toNode` are node IDs. */
  readonly fromNode: string
  readonly toNode: string
}

/**
 * Considers only running services that share a network. Ignores traffic between replicas of the same service,
 * because replicas rarely talk to each other.
 */
export function findUnreachableServices(
  routes: readonly Pick<BrokenRoute, 'from' | 'to' | 'port'>[],
  services: Iterable<Pick<Service, 'id' | 'name' | 'networks'>>,
  tasks: Iterable<Pick<Task, 'nodeId' | 'serviceId' | 'phase'>>,
): UnreachableServices[] {
  const brokenRoutes = routes.filter(({ port }) => port === 'data')
  const nodes = new Set(brokenRoutes.flatMap(({ from, to }) => [from, to]))
  if (nodes.size === 0) return []
  const byId = new Map([...services].map((service) => [service.id, service]))
  const servicesByNode = new Map<string, Map<string, Pick<Service, 'name' | 'networks'>>>()
  for (const { nodeId, serviceId, phase } of tasks) {
    const service = byId.get(serviceId)
    if (nodeId === null || phase !== 'running' || service === undefined || !nodes.has(nodeId)) continue
    const nodeServices = servicesByNode.get(nodeId) ?? new Map<string, Pick<Service, 'name' | 'networks'>>()
    servicesByNode.set(nodeId, nodeServices.set(serviceId, service))
  }
  return brokenRoutes.flatMap(({ from, to }) =>
    [...(servicesByNode.get(from)?.values() ?? [])].flatMap((source): UnreachableServices[] => {
      const others = [...(servicesByNode.get(to)?.values() ?? [])]
        .filter(
          (other) => other !== source && other.networks.some((network) => source.networks.includes(network)),
        )
        .map(({ name }) => name)
      return others.length === 0 ? [] : [{ from: source.name, to: others, fromNode: from, toNode: to }]
    }),
  )
}
