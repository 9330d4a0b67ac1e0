// Finds the address at which Swarmdeck connects to each node, from the saved connections. Connects to no node.
import { lookup } from 'node:dns/promises'
import { isLive, type Endpoint } from '#shared/model/connection.ts'
import type { NodeAccess } from '#shared/model/swarm/node.ts'
import { isAddress, isInRange } from '#shared/network/addresses.ts'
import { isInLocalVm } from '#shared/swarm/capabilities.ts'
import { bareHost } from '../dockerEndpoints/endpoint.ts'
import type { TransportDeps } from '../dockerEndpoints/transportDeps.ts'
import { resolveSshRoute } from '../ssh/sshRoute.ts'
import type { LinkedClusters } from './nodeConnectionManager.ts'
import type { NodeConnections } from './nodeConnections.ts'

export async function resolveNodeAccess(
  endpoint: Endpoint,
  deps: TransportDeps,
  hostname = '',
): Promise<NodeAccess | null> {
  if (endpoint.kind === 'demo') return null
  // Docker's VM forwards published ports to this computer.
  if (isInLocalVm(endpoint, deps.platform, [{ hostname }])) return { address: '127.0.0.1', isDirect: true }
  if (endpoint.kind === 'local') return null
  const route = endpoint.kind === 'ssh' ? await resolveSshRoute(endpoint, deps) : []
  const host = bareHost((route.at(-1) ?? endpoint).host)
  const isDirect = route.length <= 1 && route.every(({ proxyCommand }) => proxyCommand === null)
  // Behind a jump host, a name may mean another server than it does on this computer.
  if (!isDirect && !isAddress(host)) return null
  const { address } = await lookup(host, { order: 'ipv4first' })
  // A loopback address is a tunnel for one port, and browsers reject the zone of a link-local address.
  return isInRange(address, 'loopback', 'unspecified', 'linkLocal') ? null : { address, isDirect }
}

/** Reports the addresses by node ID whenever a cluster or a node connects. Returns a function that stops watching. */
export function watchNodeAccess(
  clusters: Pick<LinkedClusters, 'all' | 'route' | 'snapshot' | 'onChange'>,
  nodeConnections: Pick<NodeConnections, 'watch'>,
  deps: TransportDeps,
  report: (connectionId: string, accessOf: ReadonlyMap<string, NodeAccess>) => void,
): () => void {
  const follow = async (id: string, signal: AbortSignal): Promise<void> => {
    // Each lookup runs `ssh -G`.
    const cache = new Map<string, NodeAccess | null>()
    for await (const nodes of nodeConnections.watch(id, signal)) {
      const accessOf = new Map<string, NodeAccess>()
      await Promise.allSettled(
        nodes.map(async ({ nodeId, hostname, way, own }) => {
          const endpoint = way === 'connection' ? clusters.route(id).endpoint : way === 'own' ? own : null
          if (endpoint === null) return
          const key = JSON.stringify(endpoint)
          if (!cache.has(key)) cache.set(key, await resolveNodeAccess(endpoint, deps, hostname))
          const access = cache.get(key)
          if (access) accessOf.set(nodeId, access)
        }),
      )
      if (!signal.aborted) report(id, accessOf)
    }
  }
  let followers = new Map<string, AbortController>()
  const unsubscribe = clusters.onChange(() => {
    const previous = followers
    followers = new Map()
    for (const { id } of clusters.all()) {
      const state = clusters.snapshot(id)
      if (!isLive(state)) continue
      const key = `${id} ${state.link.since} ${clusters.route(id).nodeId}`
      const follower = previous.get(key) ?? new AbortController()
      followers.set(key, follower)
      if (!previous.delete(key))
        follow(id, follower.signal).catch((error: unknown) =>
          deps.log('warn', 'Failed to find the addresses of the nodes', { error: String(error) }),
        )
    }
    for (const follower of previous.values()) follower.abort()
  })
  return () => {
    unsubscribe()
    for (const follower of followers.values()) follower.abort()
  }
}
