// Connects to a cluster's nodes automatically whenever the cluster connects or reconnects.
import { isLive } from '#shared/model/connection.ts'
import type { AllNodeConnections, LinkedClusters } from './nodeConnectionManager.ts'

/** Returns a function that stops watching. */
export function connectNodes(
  clusters: Pick<LinkedClusters, 'all' | 'snapshot' | 'onChange'>,
  links: Pick<AllNodeConnections, 'connectAll'>,
): () => void {
  /**
   * When each cluster last connected. Used to detect a reconnect, after which the nodes must be connected
   * again.
   */
  const lastHandledSince = new Map<string, string>()
  return clusters.onChange(() => {
    for (const { id } of clusters.all()) {
      const state = clusters.snapshot(id)
      if (!isLive(state)) continue
      const { since } = state.link
      if (lastHandledSince.get(id) === since) continue
      lastHandledSince.set(id, since)
      links.connectAll(id)
    }
  })
}
