// Connects to a cluster's nodes automatically whenever the cluster connects or reconnects.
import { isLive } from '../../../shared/model/connection.ts'
import type { AllNodeLinks, LinkedClusters } from './allNodeLinks.ts'

/** Returns a function that stops watching. */
export function connectNodes(
  clusters: Pick<LinkedClusters, 'all' | 'snapshot' | 'onChange'>,
  links: Pick<AllNodeLinks, 'connectAll'>,
): () => void {
  /** Maps each connection ID to the `since` timestamp for which its nodes were last connected. */
  const done = new Map<string, string>()
  return clusters.onChange(() => {
    for (const { id } of clusters.all()) {
      const state = clusters.snapshot(id)
      if (!isLive(state)) continue
      const { since } = state.link
      if (done.get(id) === since) continue
      done.set(id, since)
      links.connectAll(id)
    }
  })
}
