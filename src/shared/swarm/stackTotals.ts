// Summarizes a stack for both the UI and the REST API.
import type { Network } from '../model/swarm/network.ts'
import { runsToCompletion, type Service, type ServiceHealth } from '../model/swarm/service.ts'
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
  /** The number of running tasks. Jobs and migrations are not counted, because their tasks are expected to exit. */
  readonly running: number
  readonly desired: number
  readonly health: ServiceHealth
  /** The time of the latest service update or network creation. */
  readonly updatedAt: string
}

/** The services and networks must belong to a single stack. */
export function stackTotals(
  services: readonly Service[],
  networks: readonly Network[],
  isIncomplete = false,
): StackTotals {
  const longRunning = services.filter((service) => !runsToCompletion(service))
  const times = [...services.map(({ updatedAt }) => updatedAt), ...networks.map(({ createdAt }) => createdAt)]
  return {
    running: longRunning.reduce((total, service) => total + service.running, 0),
    desired: longRunning.reduce((total, service) => total + service.desired, 0),
    health: isStackStopped(services)
      ? 'stopped'
      : (worstFirst.find(
          (health) =>
            (isIncomplete && health === 'degraded') || services.some((service) => service.health === health),
        ) ?? 'stopped'),
    updatedAt: times.sort().at(-1) ?? '',
  }
}
