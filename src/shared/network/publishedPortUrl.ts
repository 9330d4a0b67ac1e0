// Builds the browser URL for a published port.
import type { SwarmNode } from '../model/swarm/node.ts'
import type { PublishedPort } from '../model/swarm/service.ts'
import { pickReachableAddress, toUrlHost } from './reachableAddress.ts'

export interface PortAddress {
  readonly url: string
  /** The host name of the node that the URL points to. */
  readonly node: string
  /** False if this computer probably cannot open the URL. */
  readonly isReachable: boolean
}

/**
 * Returns the port's URL on a ready node, preferably at an address that this computer can reach. In host mode,
 * that node must also run a task of the service. Returns null if there is no such node or the port is not TCP.
 * @param runsOn IDs of the nodes that run a task, if known
 */
export function publishedPortUrl(
  { published, target, protocol, mode }: PublishedPort,
  nodes: Iterable<Pick<SwarmNode, 'id' | 'hostname' | 'state' | 'address' | 'access'>>,
  runsOn: ReadonlySet<string> | null = null,
): PortAddress | null {
  if (published === null || protocol !== 'tcp') return null
  const servesPort = (id: string): boolean => mode === 'ingress' || runsOn === null || runsOn.has(id)
  const found = pickReachableAddress(
    [...nodes],
    ({ id, state }) => state === 'ready' && servesPort(id),
    mode === 'ingress',
  )
  if (found === undefined) return null
  const { node, isReachable } = found
  const scheme = [published, target].some((each) => each === 443 || each === 8443) ? 'https' : 'http'
  return { url: `${scheme}://${toUrlHost(found)}:${published}`, node: node.hostname, isReachable }
}
