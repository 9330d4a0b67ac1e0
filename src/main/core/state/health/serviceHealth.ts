// Derives a service's health from its update state and its desired and running replicas.
import type { Service, ServiceHealth } from '#shared/model/swarm/service.ts'

type ServiceCounts = Pick<
  Service,
  'mode' | 'running' | 'desired' | 'completed' | 'overdue' | 'crashLoop' | 'nextRunAt'
> & {
  readonly update: Pick<Service['update'], 'state'>
}

/** A crash loop takes precedence over the update state, and the update state over the replica counts. */
export function serviceHealthOf(service: ServiceCounts): ServiceHealth {
  if (service.crashLoop !== null) return 'crashLooping'
  switch (service.update.state) {
    case 'updating':
      return 'updating'
    case 'rollback_started':
      return 'rollingBack'
    case 'paused':
    case 'rollback_paused':
      return 'paused'
    case 'none':
    case 'completed':
    case 'rollback_completed':
  }
  const { mode, running, desired, completed } = service
  switch (mode.kind) {
    case 'replicated-job':
      if (completed >= mode.total) return 'complete'
      break
    case 'global-job':
      if (desired === 0 && running === 0 && completed > 0) return 'complete'
      break
    case 'replicated':
    case 'global':
      if (desired === 0 && running === 0 && service.nextRunAt === undefined)
        return completed > 0 ? 'complete' : 'stopped'
  }
  if (running >= desired) return 'running'
  return service.overdue > 0 ? 'degraded' : 'starting'
}
