// Moves a published port between services of a stack. SwarmKit rejects a port that another service has, so the
// current owner must be updated first.
import type { PlanFinding } from '../../../shared/model/stack.ts'
import { engineWords } from '../../core/docker/engineRequest.ts'
import { listed } from '../../core/actions/consequence.ts'
import { clash, publishedPorts } from '../services/index.ts'
import type { WantedService } from './heldPlans.ts'
import { retry } from '../../core/jobs/waitUntil.ts'

type Sent = Pick<WantedService, 'name' | 'spec' | 'live'>

/** Maps each service to the services whose ports it takes over. */
export function portGivers(services: readonly Sent[]): ReadonlyMap<string, ReadonlySet<string>> {
  const held = services.flatMap(({ name, live }) => (live === null ? [] : publishedPorts(name, live.spec)))
  return new Map(
    services.map(({ name, spec }) => {
      const wanted = publishedPorts(name, spec)
      const taken = held.filter((port) => port.service !== name && wanted.some((each) => clash(each, port)))
      return [name, new Set(taken.map(({ service }) => service))]
    }),
  )
}

/** Returns batches to send in order, so that each port is released before it is claimed. */
export function inPortOrder<T extends Sent>(services: readonly T[]): T[][] {
  const givers = portGivers(services)
  const groups: T[][] = []
  let left = [...services]
  while (left.length > 0) {
    const free = left.filter((each) => !left.some(({ name }) => givers.get(each.name)?.has(name) === true))
    // No order can resolve a cycle. The plan has already reported it.
    const group = free.length === 0 ? left : free
    groups.push(group)
    left = left.filter((each) => !group.includes(each))
  }
  return groups
}

/** Finds services that need each other's ports, which Docker rejects in any order. */
export function findPortCircles(services: readonly Sent[]): PlanFinding[] {
  const givers = portGivers(services)
  const circle = services.map(({ name }) => name).filter((name) => waitsFor(name, givers).has(name))
  const [first] = circle
  if (first === undefined) return []
  return [
    {
      severity: 'error',
      code: 'plan.portTaken',
      message: `${listed(circle)} exchange published ports, but Swarm cannot assign a port that another service still uses.`,
      hint: `Deploy once without the ports of ${first}, then add them back and deploy again.`,
      item: first,
      place: null,
    },
  ]
}

/** Returns every service that must be updated first, directly or indirectly. */
function waitsFor(name: string, givers: ReadonlyMap<string, ReadonlySet<string>>): ReadonlySet<string> {
  const found = new Set(givers.get(name))
  // Iterating a Set also visits the items that are added during the loop.
  for (const each of found) for (const before of givers.get(each) ?? []) found.add(before)
  return found
}

/** Docker releases a port a moment after it accepts the update. */
const handoverMs = 15_000
const everyMs = 250

/** Retries while one of `owners` still has the requested port. */
export async function onceFree<T>(
  givers: ReadonlySet<string> | undefined,
  send: () => Promise<T>,
  signal: AbortSignal,
): Promise<T> {
  const isRetryable = (error: unknown): boolean => {
    const holder = /port '?\d+'? is already in use by service '?([^' ]+)/i.exec(engineWords(error))?.[1]
    return holder !== undefined && givers?.has(holder) === true
  }
  return retry(send, {
    isRetryable,
    intervalMs: everyMs,
    timeoutMs: handoverMs,
    signal,
    attemptAfterAbort: true,
  })
}
