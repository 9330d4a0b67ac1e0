// Where a browser reaches a published port. Pure.
import type { SwarmNode } from '../model/node.ts'
import type { PublishedPort } from '../model/service.ts'

export interface PortAddress {
  readonly url: string
  /** The host name of the node that the address is of. */
  readonly node: string
}

/**
 * On the first ready node, for a port in host mode the first that runs a task of it; null where there is none, or no browser
 * speaks the protocol.
 * @param runsOn ids of nodes; left out where they are not known
 */
export function portAddress(
  { published, target, protocol, mode }: PublishedPort,
  nodes: Iterable<Pick<SwarmNode, 'id' | 'hostname' | 'state' | 'address'>>,
  runsOn: ReadonlySet<string> | null = null,
): PortAddress | null {
  if (published === null || protocol !== 'tcp') return null
  const isThere = (id: string): boolean => mode === 'ingress' || runsOn === null || runsOn.has(id)
  const node = [...nodes].find(
    ({ id, state, address }) => state === 'ready' && address !== '' && address !== '0.0.0.0' && isThere(id),
  )
  if (node === undefined) return null
  const host = node.address.includes(':') ? `[${node.address}]` : node.address
  const scheme = [published, target].some((each) => each === 443 || each === 8443) ? 'https' : 'http'
  return { url: `${scheme}://${host}:${published}`, node: node.hostname }
}
