// Builds the browser URL for a published port.
import type { SwarmNode } from '../model/swarm/node.ts'
import type { PublishedPort } from '../model/swarm/service.ts'

export interface PortAddress {
  readonly url: string
  /** The host name of the node that the URL points to. */
  readonly node: string
}

/**
 * Returns the port's URL on the first ready node. In host mode, that node must also run a task of the service.
 * Returns null if there is no such node or the port is not TCP.
 * @param runsOn IDs of the nodes that run a task, if known
 */
export function publishedPortUrl(
  { published, target, protocol, mode }: PublishedPort,
  nodes: Iterable<Pick<SwarmNode, 'id' | 'hostname' | 'state' | 'address'>>,
  runsOn: ReadonlySet<string> | null = null,
): PortAddress | null {
  if (published === null || protocol !== 'tcp') return null
  const servesPort = (id: string): boolean => mode === 'ingress' || runsOn === null || runsOn.has(id)
  const node = [...nodes].find(
    ({ id, state, address }) =>
      state === 'ready' && address !== '' && address !== '0.0.0.0' && servesPort(id),
  )
  if (node === undefined) return null
  const host = node.address.includes(':') ? `[${node.address}]` : node.address
  const scheme = [published, target].some((each) => each === 443 || each === 8443) ? 'https' : 'http'
  return { url: `${scheme}://${host}:${published}`, node: node.hostname }
}
