// The stores and lookups that stack actions depend on.
import type { ImageUses } from '#core/store/imageUsageStore.ts'
import type { LastLocation, ShareProfiles } from '../../storage/index.ts'
import type { GitDeps } from '#core/git/runGit.ts'
import type { PendingPlans } from './pendingPlans.ts'
import type { NodeQuery, NodeInspection } from '../model/inspectNodes.ts'
import type { AutoscaledServices } from '../model/autoscaledReplicas.ts'
import type { StackStores } from '../revisions/revisionImportExport.ts'
import type { Host } from '#core/hosts/host.ts'
import type { SharedHistory } from '../sharedHistory/sharedHistory.ts'

export interface StackTools extends StackStores {
  readonly plans: PendingPlans
  readonly history: SharedHistory
  readonly images: Pick<ImageUses, 'list'>
  /** Services that an autoscaling rule manages. */
  readonly scaledByLoad: (connectionId: string) => AutoscaledServices
  readonly lastLocation: (connectionId: string, serviceId: string) => LastLocation | null
  /** Free bytes by node ID. */
  readonly freeDisk: (connectionId: string, signal: AbortSignal) => Promise<ReadonlyMap<string, number>>
  readonly git: GitDeps
  readonly shares: Pick<ShareProfiles, 'list'>
  readonly nodeHost: (connectionId: string, nodeId: string, signal: AbortSignal) => Promise<Host>
  /** Queries the nodes for a stack's volumes and ports. Never throws. */
  readonly nodes: (
    connectionId: string,
    stack: string,
    query: NodeQuery,
    signal: AbortSignal,
  ) => Promise<NodeInspection>
}
