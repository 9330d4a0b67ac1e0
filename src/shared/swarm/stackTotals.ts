// What a stack is in all, the same for pages and REST.
import type { Network } from '../model/network.ts'
import { isJob, type Service, type ServiceHealth } from '../model/service.ts'

/** From bad to well: a stack is as its worst service. */
const worstFirst: readonly ServiceHealth[] = [
  'crashLooping',
  'degraded',
  'paused',
  'starting',
  'rollingBack',
  'updating',
  'running',
  'complete',
  'stopped',
]

export interface StackTotals {
  /** Without jobs, whose tasks are meant to end. */
  readonly running: number
  readonly desired: number
  readonly health: ServiceHealth
  /** The newest change of a service, or when its newest network was made. */
  readonly updatedAt: string
}

/** @param services of one stack, as are the networks */
export function stackTotals(services: readonly Service[], networks: readonly Network[]): StackTotals {
  const lasting = services.filter((service) => !isJob(service))
  const times = [...services.map(({ updatedAt }) => updatedAt), ...networks.map(({ createdAt }) => createdAt)]
  return {
    running: lasting.reduce((total, service) => total + service.running, 0),
    desired: lasting.reduce((total, service) => total + service.desired, 0),
    health: worstFirst.find((health) => services.some((service) => service.health === health)) ?? 'stopped',
    updatedAt: times.sort().at(-1) ?? '',
  }
}
