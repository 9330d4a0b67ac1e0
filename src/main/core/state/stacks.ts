// Groups services and networks by the label com.docker.stack.namespace. The Docker API has no stack objects.
import { byName } from '#shared/text/naturalSort.ts'
import { AppError } from '#shared/errors.ts'
import type { StackSummary } from '#shared/contract/stacks.ts'
import type { Network } from '#shared/model/swarm/network.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { HealthReason } from '#shared/state/cluster.ts'
import { findDeployProblem } from '#shared/state/deployProblem.ts'
import { stackTotals } from '#shared/swarm/stackTotals.ts'

/** Sorted by name. */
export function listStacks(
  services: readonly Service[],
  networks: readonly Network[],
  reasons: readonly HealthReason[] = [],
): StackSummary[] {
  const servicesOf = Map.groupBy(services, ({ stack }) => stack)
  const networksOf = Map.groupBy(networks, ({ stack }) => stack)
  return stackNames(services, networks).map((name) =>
    summarize(name, servicesOf.get(name) ?? [], networksOf.get(name) ?? [], reasons),
  )
}

/**
 * One stack with its services.
 * @throws AppError `engine.notFound`
 */
export function getStack(
  name: string,
  services: readonly Service[],
  networks: readonly Network[],
  reasons: readonly HealthReason[] = [],
): StackSummary & { members: Service[] } {
  if (!stackNames(services, networks).includes(name)) {
    throw new AppError('engine.notFound', `There is no stack ${name}.`)
  }
  return {
    ...summarize(name, services, networks, reasons),
    members: services.filter((service) => service.stack === name),
  }
}

/** Sorted and without duplicates. */
export function stackNames(services: readonly Service[], networks: readonly Network[]): string[] {
  const names = new Set<string>()
  for (const { stack } of [...services, ...networks]) if (stack !== null) names.add(stack)
  return [...names].sort(byName)
}

/** Summarizes one stack. Services and networks that belong to other stacks are ignored. */
export function summarize(
  name: string,
  services: readonly Service[],
  networks: readonly Network[],
  reasons: readonly HealthReason[] = [],
): StackSummary {
  const members = services.filter((service) => service.stack === name)
  const stackNetworks = networks.filter((network) => network.stack === name)
  return {
    name,
    services: members.length,
    ...stackTotals(members, stackNetworks, findDeployProblem(name, reasons) !== undefined),
    networks: stackNetworks.map((network) => network.name).sort(byName),
  }
}
