// A published port that goes from one service of a stack to another. swarmkit gives a port to nobody while another service
// has it, so whoever gives one up is sent before whoever takes it.
import type { PlanFinding } from '../../../shared/model/stack.ts'
import { engineWords } from '../../core/docker/engineRequest.ts'
import { listed } from '../../core/actions/consequence.ts'
import { clash, publishedPorts } from '../services/index.ts'
import type { WantedService } from './heldPlans.ts'
import { retry } from '../../core/jobs/waitUntil.ts'

type Sent = Pick<WantedService, 'name' | 'spec' | 'live'>

/** By the name of a service: those whose ports it takes over. */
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

/** Groups to send one after the other: nobody comes before those whose ports it takes. */
export function inPortOrder<T extends Sent>(services: readonly T[]): T[][] {
  const givers = portGivers(services)
  const groups: T[][] = []
  let left = [...services]
  while (left.length > 0) {
    const free = left.filter((each) => !left.some(({ name }) => givers.get(each.name)?.has(name) === true))
    // In a circle no order helps; the plan has said so.
    const group = free.length === 0 ? left : free
    groups.push(group)
    left = left.filter((each) => !group.includes(each))
  }
  return groups
}

/** Services that wait for each other’s ports: the engine refuses them in any order. */
export function findPortCircles(services: readonly Sent[]): PlanFinding[] {
  const givers = portGivers(services)
  const circle = services.map(({ name }) => name).filter((name) => waitsFor(name, givers).has(name))
  const [first] = circle
  if (first === undefined) return []
  return [
    {
      severity: 'error',
      code: 'plan.portTaken',
      message: `${listed(circle)} exchange published ports, and Swarm gives none to a service while another one has it.`,
      hint: `Deploy once without the ports of ${first}, then as it is now.`,
      item: first,
      place: null,
    },
  ]
}

/** All that must come before it, over any number of others. */
function waitsFor(name: string, givers: ReadonlyMap<string, ReadonlySet<string>>): ReadonlySet<string> {
  const found = new Set(givers.get(name))
  // A set that grows while it is gone through goes on with what was added.
  for (const each of found) for (const before of givers.get(each) ?? []) found.add(before)
  return found
}

/** The engine takes a port from a service some moments after it accepted that; milliseconds. */
const handoverMs = 15_000
const everyMs = 250

/** Sends again while one of `givers` still has the port that is asked for. */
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
