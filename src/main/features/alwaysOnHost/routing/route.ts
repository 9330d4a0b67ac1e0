import type { Action } from '../../../../shared/actions/index.ts'
import type { Handlers } from '../../../../shared/contract/index.ts'
import type { Core } from '../../../core/core.ts'
import type { MoveDeps } from '../moveCluster.ts'
import type { HostLink } from './hostLink.ts'

export interface RoutingDeps {
  readonly core: Core
  readonly link: HostLink
  /** This computer's handlers, without routing. */
  readonly local: Handlers
  readonly getMoveDeps: () => MoveDeps
}

/** The handlers that replace local ones in the window. */
export type Routes = { readonly [Domain in keyof Handlers]?: Partial<Handlers[Domain]> }

/** Returns the action as the host must receive it, or null if it runs on this computer. */
export type FindHostAction = (
  connectionId: string,
  action: Action,
  signal: AbortSignal,
) => Promise<Action | null>
