// The order of items in the map's columns. While the map is open, new items are appended and removed items
// leave a placeholder, so that nothing shifts.
import { remembered } from '../../../shared/util/remembered.ts'
import type { Topology } from './topology.ts'

export interface Place {
  readonly id: string
  readonly name: string
}
export interface StackPlaces {
  readonly stack: string
  readonly services: readonly Place[]
}

export interface Places {
  readonly networks: readonly Place[]
  readonly stacks: readonly StackPlaces[]
  readonly nodes: readonly Place[]
  /** Row heights are based on these counts, so they do not change as items are added. */
  readonly planned: {
    readonly networks: number
    readonly services: number
    readonly stacks: number
    readonly nodes: number
  }
}

const stacksOf = (services: Topology['services']): readonly StackPlaces[] =>
  [...Map.groupBy(services, ({ stack }) => stack)].map(([stack, all]) => ({
    stack,
    services: all.map(({ service }) => ({ id: service.id, name: service.name })),
  }))

export const placesOf = remembered(({ networks, services, nodes }: Topology): Places => {
  const stacks = stacksOf(services)
  return {
    networks: networks.map(({ id, name }) => ({ id, name })),
    stacks,
    nodes: nodes.map(({ id, hostname }) => ({ id, name: hostname })),
    planned: {
      networks: networks.length,
      services: services.length,
      stacks: stacks.length,
      nodes: nodes.length,
    },
  }
})

/** Appends new items. Returns the same object if there are none. */
export function keepPlaces(before: Places, topology: Topology): Places {
  const join = (kept: readonly Place[], now: readonly Place[]): readonly Place[] => {
    const known = new Set(kept.map(({ id }) => id))
    const added = now.filter(({ id }) => !known.has(id))
    return added.length === 0 ? kept : [...kept, ...added]
  }
  const now = placesOf(topology)
  if (now === before) return before
  const networks = join(before.networks, now.networks)
  const nodes = join(before.nodes, now.nodes)
  const known = new Set(before.stacks.flatMap(({ services }) => services.map(({ id }) => id)))
  const added = stacksOf(topology.services.filter(({ service }) => !known.has(service.id)))
  if (networks === before.networks && nodes === before.nodes && added.length === 0) return before
  return { ...before, networks, nodes, stacks: [...before.stacks, ...added] }
}

/** Whether items were added or removed since the order was created. */
export function isOutOfOrder(places: Places, { networks, services, nodes }: Topology): boolean {
  const { planned } = places
  const kept = places.stacks.reduce((sum, each) => sum + each.services.length, 0)
  return (
    places.networks.length !== planned.networks ||
    places.nodes.length !== planned.nodes ||
    kept !== planned.services ||
    networks.length !== planned.networks ||
    nodes.length !== planned.nodes ||
    services.length !== planned.services
  )
}
