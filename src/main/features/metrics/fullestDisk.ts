// Finds a cluster's fullest disk, for the cluster list.
import type { ConnectionSummary } from '../../../shared/state/cluster.ts'
import type { ClusterMetrics } from '../../../shared/model/metrics.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'

export type FullestDisk = NonNullable<ConnectionSummary['fullestDisk']>

/** Null if no disk was measured. */
export function fullestDisk(
  { nodes }: Pick<ClusterMetrics, 'nodes'>,
  state: Pick<ClusterState, 'nodes'>,
): FullestDisk | null {
  let fullest: FullestDisk | null = null
  for (const { nodeId, at, diskUsed, diskTotal } of nodes) {
    const node = state.nodes.get(nodeId)?.hostname
    if (node === undefined || diskUsed === null || !diskTotal) continue
    const percent = (100 * diskUsed) / diskTotal
    if (fullest === null || percent > fullest.percent) fullest = { node, percent, at }
  }
  return fullest
}
