// Finds the services that cannot reach each other when packets between two nodes are dropped.
import type { BrokenWay } from '../model/networkTest.ts'
import type { Service } from '../model/service.ts'
import type { Task } from '../model/task.ts'

export interface CutOff {
  /** The name of the source service. */
  readonly from: string
  /** The names of the services that it cannot reach. */
  readonly to: readonly string[]
  /** Node IDs. */
  readonly fromNode: string
  readonly toNode: string
}

/** Considers only running services that share a network. Replicas of one service rarely talk to each other. */
export function cutOffServices(
  ways: readonly Pick<BrokenWay, 'from' | 'to' | 'port'>[],
  services: Iterable<Pick<Service, 'id' | 'name' | 'networks'>>,
  tasks: Iterable<Pick<Task, 'nodeId' | 'serviceId' | 'phase'>>,
): CutOff[] {
  const lost = ways.filter(({ port }) => port === 'data')
  const nodes = new Set(lost.flatMap(({ from, to }) => [from, to]))
  if (nodes.size === 0) return []
  const byId = new Map([...services].map((service) => [service.id, service]))
  const on = new Map<string, Map<string, Pick<Service, 'name' | 'networks'>>>()
  for (const { nodeId, serviceId, phase } of tasks) {
    const service = byId.get(serviceId)
    if (nodeId === null || phase !== 'running' || service === undefined || !nodes.has(nodeId)) continue
    const there = on.get(nodeId) ?? new Map<string, Pick<Service, 'name' | 'networks'>>()
    on.set(nodeId, there.set(serviceId, service))
  }
  return lost.flatMap(({ from, to }) =>
    [...(on.get(from)?.values() ?? [])].flatMap((one): CutOff[] => {
      const others = [...(on.get(to)?.values() ?? [])]
        .filter((other) => other !== one && other.networks.some((network) => one.networks.includes(network)))
        .map(({ name }) => name)
      return others.length === 0 ? [] : [{ from: one.name, to: others, fromNode: from, toNode: to }]
    }),
  )
}
