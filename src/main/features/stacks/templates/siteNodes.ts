import type { SwarmNode } from '#shared/model/swarm/node.ts'

/**
 * Orders the nodes for a site without a domain: the node with the data, then the managers. The site's settings
 * and its link share this order, because apps such as Nextcloud accept only the configured address.
 */
export function orderSiteNodes(nodes: Iterable<SwarmNode>, dataNode: string): SwarmNode[] {
  const rank = ({ hostname, role }: SwarmNode): number =>
    hostname === dataNode ? 0 : role === 'manager' ? 1 : 2
  return [...nodes].sort((a, b) => rank(a) - rank(b))
}
