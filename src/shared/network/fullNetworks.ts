// Finds overlay networks whose services need more addresses than their subnets have.
import type { Network } from '../model/swarm/network.ts'
import type { SwarmNode } from '../model/swarm/node.ts'
import type { Service } from '../model/swarm/service.ts'
import { eligibleNodes } from '../swarm/constraintMatch.ts'
import { parseSubnet } from './addresses.ts'

export type AddressPool = Pick<Network, 'id' | 'name' | 'driver' | 'subnets' | 'ingress'>
export type AddressUser = Pick<Service, 'networks' | 'ports' | 'desired' | 'constraints' | 'isDnsrr'>

/** The network, gateway and broadcast addresses. */
const RESERVED_ADDRESSES = 3

export const isAttached = ({ networks, ports }: AddressUser, { id, name, ingress }: AddressPool): boolean =>
  ingress ? ports.some(({ mode }) => mode === 'ingress') : networks.includes(id) || networks.includes(name)

/**
 * Returns null if the addresses suffice. Standalone containers are not counted.
 * @param extraTasks tasks in addition to the desired replicas, as during an update
 */
export function describeFullNetwork(
  network: AddressPool,
  services: readonly AddressUser[],
  nodes: readonly SwarmNode[],
  extraTasks = 0,
): { readonly cause: string; readonly remedy: string } | null {
  const { name, driver, subnets, ingress } = network
  const capacity = subnets
    .map(parseSubnet)
    .reduce(
      (sum, subnet) => sum + (subnet?.version === 4 ? 2 ** (32 - subnet.prefix) - RESERVED_ADDRESSES : 0),
      0,
    )
  if (driver !== 'overlay' || capacity <= 0) return null
  const attached = services.filter((each) => isAttached(each, network))
  const forServices = attached.reduce(
    (sum, { desired, isDnsrr }) => sum + desired + (isDnsrr ? 0 : 1),
    extraTasks,
  )
  if (forServices + nodes.length <= capacity) return null
  const needed = forServices + (ingress ? nodes.length : countNodes(attached, nodes))
  if (needed <= capacity) return null
  return {
    cause: `The network ${name} (${subnets.join(', ')}) has ${capacity} addresses, but its tasks, services and nodes need ${needed}`,
    remedy: `Run fewer tasks, or replace ${name} with a network that has a larger subnet. Docker cannot resize a network.`,
  }
}

/** Estimates how many nodes run a task. Swarm spreads tasks over the eligible nodes. */
function countNodes(services: readonly AddressUser[], nodes: readonly SwarmNode[]): number {
  const used = new Set<SwarmNode>()
  for (const group of Map.groupBy(services, ({ constraints }) => constraints.join()).values()) {
    const tasks = group.reduce((sum, { desired }) => sum + desired, 0)
    for (const node of eligibleNodes(nodes, group[0]?.constraints ?? []).slice(0, tasks)) used.add(node)
  }
  return used.size
}
