// Connects the nodes of a cluster by themselves as soon as its connection stands, and again after it was lost.
import { isLive } from '../../../shared/model/connection.ts'
import type { AllNodeLinks, LinkedClusters } from './allNodeLinks.ts'

/** Returns how to stop. */
export function connectNodes(
  clusters: Pick<LinkedClusters, 'all' | 'picture' | 'onChange'>,
  links: Pick<AllNodeLinks, 'connectAll'>,
): () => void {
  /** Since when the connection stands for which the nodes were connected. */
  const done = new Map<string, string>()
  return clusters.onChange(() => {
    for (const { id } of clusters.all()) {
      const picture = clusters.picture(id)
      if (!isLive(picture)) continue
      const { since } = picture.link
      if (done.get(id) === since) continue
      done.set(id, since)
      links.connectAll(id)
    }
  })
}
