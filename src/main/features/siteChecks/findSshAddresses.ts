// Behind 1:1 NAT, as on EC2, Docker knows only a node's private address. The address that Swarmdeck uses for
// SSH is then usually the public one.
import { isIP } from 'node:net'
import type { Endpoint } from '../../../shared/model/connection.ts'
import type { Core } from '../../core/core.ts'
import { bareHost } from '../../core/dockerEndpoints/endpoint.ts'
import { resolveSshRoute } from '../../core/ssh/sshRoute.ts'
import { resolveWithTimeout } from './probeSite.ts'

type Addresses = ReadonlyMap<string, string>

/** Many sites can fail at once, and each lookup runs `ssh -G` for every node. */
const CACHE_TTL_MS = 30_000
const cache = new WeakMap<object, Promise<Addresses>>()

/** Returns IP addresses by node ID, from the saved connections. Connects to no node. */
export async function findSshAddresses(core: Core, id: string): Promise<Addresses> {
  const { feed } = core.clusters.get(id)
  const cached = cache.get(feed)
  if (cached !== undefined) return cached
  const addresses = readSshAddresses(core, id)
  cache.set(feed, addresses)
  setTimeout(() => cache.delete(feed), CACHE_TTL_MS).unref()
  return addresses
}

async function readSshAddresses(
  { deps, clusters, nodeConnections, transportDeps, work }: Core,
  id: string,
): Promise<Addresses> {
  const findAddress = async (endpoint: Endpoint | null): Promise<string | undefined> => {
    if (endpoint?.kind !== 'ssh') return undefined
    const route = await resolveSshRoute(endpoint, transportDeps)
    const host = bareHost(route.at(-1)?.host ?? '')
    if (isIP(host) !== 0) return host
    // Behind a bastion, the name may mean another server than it does on this computer.
    if (route.length > 1 || route[0]?.proxyCommand !== null) return undefined
    return (await resolveWithTimeout(host, deps.siteChecks?.resolve))?.address
  }
  const addresses = new Map<string, string>()
  for await (const nodes of nodeConnections.watch(id, work.signal)) {
    await Promise.allSettled(
      nodes.map(async ({ nodeId, way, own }) => {
        const address = await findAddress(way === 'connection' ? clusters.connection(id).endpoint : own)
        if (address !== undefined) addresses.set(nodeId, address)
      }),
    )
    break
  }
  return addresses
}
