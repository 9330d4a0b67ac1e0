// Groups services and networks into stacks by the label com.docker.stack.namespace.
import { byName } from '../../../shared/text/naturalSort.ts'
import type { Network } from '../../../shared/model/swarm/network.ts'
import type { Service } from '../../../shared/model/swarm/service.ts'
import { stackTotals, type StackTotals } from '../../../shared/swarm/stackTotals.ts'

export interface StackRow extends StackTotals {
  readonly name: string
  readonly services: readonly Service[]
  readonly networks: readonly Network[]
  /** The number of task restarts across all services of the stack. */
  readonly restarts: number
  readonly restartsAtLeast: boolean
  /** True if a service that should be running has no running tasks. */
  readonly isDown: boolean
}

/** Returns one row per stack, sorted by name. */
export function stackRows(services: readonly Service[], networks: readonly Network[]): readonly StackRow[] {
  const servicesOf = Map.groupBy(services, ({ stack }) => stack)
  const networksOf = Map.groupBy(networks, ({ stack }) => stack)
  return [...new Set([...servicesOf.keys(), ...networksOf.keys()])]
    .filter((name) => name !== null)
    .sort(byName)
    .map((name) => toStackRow(name, servicesOf.get(name) ?? [], networksOf.get(name) ?? []))
}

export function toStackRow(
  name: string,
  services: readonly Service[],
  networks: readonly Network[],
): StackRow {
  return {
    name,
    services,
    networks,
    ...stackTotals(services, networks),
    restarts: services.reduce((total, { restarts }) => total + restarts, 0),
    restartsAtLeast: services.some((service) => service.restartsAtLeast),
    isDown: services.some(
      (service) => service.health === 'degraded' && service.running === 0 && service.desired > 0,
    ),
  }
}
