import type { Handlers } from '#shared/contract/index.ts'
import type { Core } from '#core/core.ts'
import type { HostSummaries } from '../../backups/index.ts'
import type { MoveDeps } from '../moveCluster.ts'
import type { HostAlerts } from './alerts/hostAlerts.ts'
import type { DestinationRouter } from './destinationRouter.ts'
import type { HostLink } from './hostLink.ts'
import type { HostDeploys } from './hostDeploys.ts'
import type { HostRules } from './hostRules.ts'

export interface RoutingDeps {
  readonly core: Core
  readonly link: HostLink
  readonly destinations: DestinationRouter
  readonly hostRules: HostRules
  readonly hostDeploys: HostDeploys
  readonly hostAlerts: HostAlerts
  /** This computer's handlers, without routing. */
  readonly local: Handlers
  readonly hostSummaries: HostSummaries
  readonly getMoveDeps: () => MoveDeps
}

/** The handlers that replace local ones in the window. */
export type Routes = { readonly [Domain in keyof Handlers]?: Partial<Handlers[Domain]> }
