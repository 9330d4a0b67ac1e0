// Finds the images that a service ran before, based on its recorded update events.
import { parseBuiltImage } from '#shared/apps/localImages.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { SwarmEvent } from '#shared/state/cluster.ts'

export interface EarlierImage {
  readonly image: string
  /** When the image was replaced, as an ISO timestamp. */
  readonly until: string
}

/**
 * Returns the service's earlier images, newest first and without duplicates. Omits the current image, the
 * image that a normal rollback restores, and the builds that no node has.
 * @param events the service's events, oldest first
 */
export function findEarlierImages(
  events: readonly SwarmEvent[],
  current: string,
  nodes: ReadonlyArray<Pick<SwarmNode, 'labels'>> = [],
): readonly EarlierImage[] {
  const updates = events
    .filter(({ type, action, attributes, changes = [] }) => {
      const isChange = changes.length > 0 || 'image.new' in attributes || 'replicas.new' in attributes
      return type === 'service' && action === 'update' && isChange
    })
    .toReversed()
  const previousImage = updates[0]?.attributes['image.old'] ?? current
  const found = new Map<string, EarlierImage>()
  for (const { at, attributes } of updates) {
    const image = attributes['image.old']
    if (image === undefined || image === current || image === previousImage || found.has(image)) continue
    const label = parseBuiltImage(image)?.label
    if (label === undefined || nodes.some(({ labels }) => label in labels))
      found.set(image, { image, until: at })
  }
  return [...found.values()]
}
