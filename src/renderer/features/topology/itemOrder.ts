// The order of items in the map's columns. While the map is open, new items are appended and removed items
// leave a placeholder, so that nothing shifts.
import { memoize } from '#shared/util/memoize.ts'
import type { Topology } from './topology.ts'

export interface Slot {
  readonly id: string
  readonly name: string
}
export interface StackSlots {
  readonly stack: string
  readonly services: readonly Slot[]
}

export interface ItemOrder {
  readonly networks: readonly Slot[]
  readonly stacks: readonly StackSlots[]
  readonly nodes: readonly Slot[]
  /** The initial item counts. Row heights are based on these counts, so that adding items does not resize rows. */
  readonly initialCounts: {
    readonly networks: number
    readonly services: number
    readonly stacks: number
    readonly nodes: number
  }
}

const stacksOf = (services: Topology['services']): readonly StackSlots[] =>
  [...Map.groupBy(services, ({ stack }) => stack)].map(([stack, all]) => ({
    stack,
    services: all.map(({ service }) => ({ id: service.id, name: service.name })),
  }))

export const createItemOrder = memoize(({ networks, services, nodes }: Topology): ItemOrder => {
  const stacks = stacksOf(services)
  return {
    networks: networks.map(({ id, name }) => ({ id, name })),
    stacks,
    nodes: nodes.map(({ id, hostname }) => ({ id, name: hostname })),
    initialCounts: {
      networks: networks.length,
      services: services.length,
      stacks: stacks.length,
      nodes: nodes.length,
    },
  }
})

/** Appends the items that are new in `topology`. Returns `previous` itself if there are no new items. */
export function extendItemOrder(previous: ItemOrder, topology: Topology): ItemOrder {
  const appendNew = (existing: readonly Slot[], current: readonly Slot[]): readonly Slot[] => {
    const knownIds = new Set(existing.map(({ id }) => id))
    const added = current.filter(({ id }) => !knownIds.has(id))
    return added.length === 0 ? existing : [...existing, ...added]
  }
  const current = createItemOrder(topology)
  if (current === previous) return previous
  const networks = appendNew(previous.networks, current.networks)
  const nodes = appendNew(previous.nodes, current.nodes)
  const knownIds = new Set(previous.stacks.flatMap(({ services }) => services.map(({ id }) => id)))
  const added = stacksOf(topology.services.filter(({ service }) => !knownIds.has(service.id)))
  if (networks === previous.networks && nodes === previous.nodes && added.length === 0) return previous
  return { ...previous, networks, nodes, stacks: [...previous.stacks, ...added] }
}

/** Whether items were added or removed since the order was created. */
export function isOutOfOrder(order: ItemOrder, { networks, services, nodes }: Topology): boolean {
  const { initialCounts } = order
  const serviceSlotCount = order.stacks.reduce((sum, each) => sum + each.services.length, 0)
  return (
    order.networks.length !== initialCounts.networks ||
    order.nodes.length !== initialCounts.nodes ||
    serviceSlotCount !== initialCounts.services ||
    networks.length !== initialCounts.networks ||
    nodes.length !== initialCounts.nodes ||
    services.length !== initialCounts.services
  )
}
