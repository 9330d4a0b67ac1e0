// Groups services and networks into stacks by the label com.docker.stack.namespace.
import { byName } from '#shared/text/naturalSort.ts'
import type { Network } from '#shared/model/swarm/network.ts'
import type { HealthReason } from '#shared/state/cluster.ts'
import { runsToCompletion, type Service } from '#shared/model/swarm/service.ts'
import { findDeployProblem } from '#shared/state/deployProblem.ts'
import { stackTotals, type StackTotals } from '#shared/swarm/stackTotals.ts'

export interface StackRow extends StackTotals {
  readonly name: string
  readonly services: readonly Service[]
  readonly networks: readonly Network[]
  /** The number of task restarts across all services of the stack. */
  readonly restarts: number
  readonly restartsAtLeast: boolean
  /** True if a service that should be running has no running tasks. */
  readonly isDown: boolean
  readonly deployProblem: HealthReason | undefined
}

/** Returns one row per stack, sorted by name. */
export function stackRows(
  services: readonly Service[],
  networks: readonly Network[],
  reasons?: readonly HealthReason[],
): readonly StackRow[] {
  const servicesOf = Map.groupBy(services, ({ stack }) => stack)
  const networksOf = Map.groupBy(networks, ({ stack }) => stack)
  return [...new Set([...servicesOf.keys(), ...networksOf.keys()])]
    .filter((name) => name !== null)
    .sort(byName)
    .map((name) => toStackRow(name, servicesOf.get(name) ?? [], networksOf.get(name) ?? [], reasons))
}

export function toStackRow(
  name: string,
  services: readonly Service[],
  networks: readonly Network[],
  reasons: readonly HealthReason[] = [],
): StackRow {
  const deployProblem = findDeployProblem(name, reasons)
  return {
    name,
    services,
    networks,
    deployProblem,
    ...stackTotals(services, networks, deployProblem !== undefined),
    restarts: services.reduce((total, { restarts }) => total + restarts, 0),
    restartsAtLeast: services.some((service) => service.restartsAtLeast),
    isDown: services.some(
      (service) =>
        service.health === 'degraded' &&
        service.running === 0 &&
        service.desired > 0 &&
        !runsToCompletion(service),
    ),
  }
}
