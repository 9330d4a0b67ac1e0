// Summarizes a stack for both the UI and the REST API.
import type { Network } from '../model/swarm/network.ts'
import { isJob, type Service, type ServiceHealth } from '../model/swarm/service.ts'
import { isStackStopped } from '../model/swarm/stoppedService.ts'

/** A stack's health is the health of its least healthy service, according to this order. */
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
  /** The number of running tasks. Jobs are not counted, because their tasks are expected to exit. */
  readonly running: number
  readonly desired: number
  readonly health: ServiceHealth
  /** The time of the latest service update or network creation. */
  readonly updatedAt: string
}

/** The services and networks must belong to a single stack. */
export function stackTotals(services: readonly Service[], networks: readonly Network[]): StackTotals {
  const longRunning = services.filter((service) => !isJob(service))
  const times = [...services.map(({ updatedAt }) => updatedAt), ...networks.map(({ createdAt }) => createdAt)]
  return {
    running: longRunning.reduce((total, service) => total + service.running, 0),
    desired: longRunning.reduce((total, service) => total + service.desired, 0),
    health: isStackStopped(services)
      ? 'stopped'
      : (worstFirst.find((health) => services.some((service) => service.health === health)) ?? 'stopped'),
    updatedAt: times.sort().at(-1) ?? '',
  }
}
