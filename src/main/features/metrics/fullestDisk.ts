// Finds a cluster's fullest disk, for the cluster list.
import { getDiskPercent, selectFullerDisk } from '#shared/state/diskPercent.ts'
import type { ConnectionSummary } from '#shared/state/cluster.ts'
import type { ClusterMetrics } from '#shared/model/metrics.ts'
import type { ClusterState } from '#core/state/clusterState.ts'

export type FullestDisk = NonNullable<ConnectionSummary['fullestDisk']>

/** Null if no disk was measured. */
export function fullestDisk(
  { nodes }: Pick<ClusterMetrics, 'nodes'>,
  state: Pick<ClusterState, 'nodes'>,
): FullestDisk | null {
  let fullest: FullestDisk | null = null
  for (const { nodeId, at, ...disk } of nodes) {
    const node = state.nodes.get(nodeId)?.hostname
    const percent = getDiskPercent(selectFullerDisk(disk))
    if (node === undefined || percent === null) continue
    if (fullest === null || percent > fullest.percent) fullest = { node, percent, at }
  }
  return fullest
}
