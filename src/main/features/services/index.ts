// Swarm services.
import type { Core } from '../../core/core.ts'
import { servicesHandlers } from './handlers.ts'
import { serviceActions } from './actions.ts'

export function createServicesFeature({ clusters }: Core) {
  return { handlers: { services: servicesHandlers(clusters) }, actions: serviceActions }
}
