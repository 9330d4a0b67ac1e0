// Moves a published port from one service in a stack to another. SwarmKit rejects a port that is in use,
// so the service that gives up the port must be updated first.
import type { PlanFinding } from '#shared/model/swarm/stack.ts'
import { getDockerMessage } from '#core/docker/toAppError.ts'
import { formatList } from '#core/actions/previewText.ts'
import { portsConflict, publishedPorts } from '../../services/index.ts'
import type { DesiredService } from '../model/desiredObjects.ts'
import { retry } from '#core/jobs/waitUntil.ts'

type ServiceUpdate = Pick<DesiredService, 'name' | 'spec' | 'live'>

/** Maps each service to the services whose ports it takes over. */
export function findPortOwners(services: readonly ServiceUpdate[]): ReadonlyMap<string, ReadonlySet<string>> {
  const published = services.flatMap(({ name, live }) =>
    live === null ? [] : publishedPorts(name, live.spec),
  )
  return new Map(
    services.map(({ name, spec }) => {
      const desiredPorts = publishedPorts(name, spec)
      const claimedPorts = published.filter(
        (port) => port.service !== name && desiredPorts.some((each) => portsConflict(each, port)),
      )
      return [name, new Set(claimedPorts.map(({ service }) => service))]
    }),
  )
}

/** Groups the service updates into ordered batches, so that each port is released before it is reused. */
export function groupInPortOrder<T extends ServiceUpdate>(services: readonly T[]): T[][] {
  const owners = findPortOwners(services)
  const groups: T[][] = []
  let remaining = [...services]
  while (remaining.length > 0) {
    const unblocked = remaining.filter(
      (each) => !remaining.some(({ name }) => owners.get(each.name)?.has(name) === true),
    )
    // If the remaining services are all waiting for each other's ports, put them in one batch to avoid an
    // endless loop. `findPortCycles` reports the deadlock as an error.
    const group = unblocked.length === 0 ? remaining : unblocked
    groups.push(group)
    remaining = remaining.filter((each) => !group.includes(each))
  }
  return groups
}

/**
 * Finds services that would swap published ports with each other. Each service needs a port that another
 * still holds, so Docker rejects the updates whichever service goes first.
 */
export function findPortCycles(services: readonly ServiceUpdate[]): PlanFinding[] {
  const owners = findPortOwners(services)
  const cycle = services.map(({ name }) => name).filter((name) => findDependencies(name, owners).has(name))
  const [first] = cycle
  if (first === undefined) return []
  return [
    {
      severity: 'error',
      code: 'plan.portTaken',
      message: `${formatList(cycle)} would swap their published ports, but Swarm cannot assign a port that another service still uses.`,
      hint: `Remove the ports from ${first} and deploy. Then add the ports back and deploy again.`,
      item: first,
      place: null,
    },
  ]
}

/**
 * Returns all services that must release a port before the given service can be updated, including indirect
 * dependencies.
 */
function findDependencies(
  name: string,
  owners: ReadonlyMap<string, ReadonlySet<string>>,
): ReadonlySet<string> {
  const dependencies = new Set(owners.get(name))
  // Iterating a Set also visits the items that are added during the loop.
  for (const each of dependencies)
    for (const dependency of owners.get(each) ?? []) dependencies.add(dependency)
  return dependencies
}

/** How long to wait for a port. Docker releases it shortly after accepting the previous owner's update. */
const HANDOVER_TIMEOUT_MS = 15_000
const RETRY_INTERVAL_MS = 250

/** Retries `send` while Docker reports that one of the services in `owners` still uses the port. */
export async function retryUntilPortFree<T>(
  owners: ReadonlySet<string> | undefined,
  send: () => Promise<T>,
  signal: AbortSignal,
): Promise<T> {
  const isRetryable = (error: unknown): boolean => {
    const currentOwner = /port '?\d+'? is already in use by service '?([^' ]+)/i.exec(
      getDockerMessage(error),
    )?.[1]
    return currentOwner !== undefined && owners?.has(currentOwner) === true
  }
  return retry(send, {
    isRetryable,
    intervalMs: RETRY_INTERVAL_MS,
    timeoutMs: HANDOVER_TIMEOUT_MS,
    signal,
    attemptAfterAbort: true,
  })
}
