// Display text and default actions for a service.
import { assertNever } from '#shared/errors.ts'
import type { ActionInput } from '#shared/actions/index.ts'
import type { PublishedPort, Service, ServiceMode } from '#shared/model/swarm/service.ts'

/** Returns a one-word name that fits in a table column. */
export function formatMode(mode: ServiceMode): 'replicas' | 'global' | 'job' {
  switch (mode.kind) {
    case 'replicated':
      return 'replicas'
    case 'global':
      return 'global'
    case 'replicated-job':
    case 'global-job':
      return 'job'
    default:
      return assertNever(mode)
  }
}

/** Returns a full description for the service detail page. */
export function describeMode(mode: ServiceMode): string {
  switch (mode.kind) {
    case 'replicated':
      return 'Replicated'
    case 'global':
      return 'Global, one task on each node'
    case 'replicated-job':
      return `Job, ${mode.total} in total, ${mode.concurrent} at a time`
    case 'global-job':
      return 'Job, once on each node'
    default:
      return assertNever(mode)
  }
}

/** For example, `80, 443`. Empty if no ports are published. */
export const formatPortList = (ports: readonly PublishedPort[]): string =>
  [...new Set(ports.flatMap((port) => port.published ?? []))].join(', ')

/** For example, `9200 to 9200/tcp, ingress`. */
export const describePort = (port: PublishedPort): string =>
  `${port.published ?? 'a free port'} to ${port.target}/${port.protocol}, ${port.mode}`

export const getScaleDisabledReason = (service: Pick<Service, 'mode'>): string | null =>
  service.mode.kind === 'replicated' ? null : 'Only replicated services can be scaled'

export const getRollbackDisabledReason = (service: Pick<Service, 'canRollBack'>): string | null =>
  service.canRollBack ? null : 'There is no previous version to roll back to'

/**
 * Sets `from` to the current replica count, so that the action fails if someone else scales the service
 * first.
 */
export const toScaleAction = (service: Service): ActionInput => {
  const replicas = service.mode.kind === 'replicated' ? service.mode.replicas : 0
  return { kind: 'service.scale', service: service.name, replicas, from: replicas }
}
export const toImageAction = (service: Service): ActionInput => ({
  kind: 'service.image',
  service: service.name,
  image: service.image,
  from: service.image,
})
export const toRestartAction = (service: Service): ActionInput => ({
  kind: 'service.restart',
  service: service.name,
})
export const toRollbackAction = (service: Service): ActionInput => ({
  kind: 'service.rollback',
  service: service.name,
})
export const toRemoveAction = (service: Service): ActionInput => ({
  kind: 'service.remove',
  service: service.name,
})
