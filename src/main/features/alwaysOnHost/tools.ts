import type { ActionOf } from '#shared/actions/index.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import type { PreviewBody } from '#core/actions/defineAction.ts'
import type { HostMarkers } from './hostMarkers.ts'
import type { ClusterAccess } from './nodeAccess/accessSteps.ts'

export interface AlwaysOnTools extends ActionTools {
  readonly clusterAccess: ClusterAccess | null
  readonly markers: Pick<HostMarkers, 'get' | 'remove'>
  readonly alwaysOn: {
    preview(action: ActionOf<'alwaysOn.move'>): PreviewBody
    start(action: ActionOf<'alwaysOn.move'>, signal: AbortSignal): Promise<AcceptedAction>
  }
}
