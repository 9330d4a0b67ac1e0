// Chooses whether a cluster's websites are checked directly or through SSH. The demo cluster sends no real
// requests.
import { isIP } from 'node:net'
import { probeDemoSite } from '../../../demo/apps.ts'
import type { Core } from '#core/core.ts'
import { bareHost } from '#core/dockerEndpoints/endpoint.ts'
import { resolveSshRoute } from '#core/ssh/sshRoute.ts'
import { failsOverIpv6 } from './checkIpv6.ts'
import type { CheckTools } from './checkSite.ts'
import { probeSite, resolveLocally } from './probeSite.ts'
import { probeThroughSsh } from './probeThroughSsh.ts'

export function createCheckTools(core: Core, id: string): CheckTools {
  const { deps, clusters, nodeConnections, transportDeps } = core
  const isBehindBastion = async (): Promise<boolean> => {
    const { endpoint } = clusters.connection(id)
    if (endpoint.kind !== 'ssh') return false
    const route = await resolveSshRoute(endpoint, transportDeps)
    return route.length > 1 || route.some(({ proxyCommand }) => proxyCommand !== null)
  }
  let usesSsh: Promise<boolean> | undefined
  return {
    engine: (signal) => clusters.engine(id, signal),
    host: (nodeId, signal) => nodeConnections.host(id, nodeId, signal),
    failsOverIpv6: async ({ url, query }, signal) => {
      const { demo, endpoint } = clusters.connection(id)
      if (demo || isIP(bareHost(new URL(url).hostname)) || (await (usesSsh ??= isBehindBastion())))
        return false
      const resolve = async (host: string) => {
        const found = await (deps.siteChecks?.resolve ?? resolveLocally)(host, 6)
        // Some resolvers return an IPv4-mapped address if there is no AAAA record.
        if (found.address.includes('.')) throw new Error('No IPv6 address')
        return found
      }
      const [hop] = endpoint.kind === 'ssh' ? await resolveSshRoute(endpoint, transportDeps) : []
      const options = { resolve, blocksLoopback: endpoint.kind !== 'local' }
      return failsOverIpv6(() => probeSite(url + query, options, signal), hop?.port ?? 22)
    },
    probe: async (site, signal, address) => {
      const { demo, endpoint } = clusters.connection(id)
      if (demo) return probeDemoSite(site, clusters.snapshot(id)?.info?.nodeAddress ?? '')
      const url = site.url + site.query
      const options = {
        resolve: deps.siteChecks?.resolve,
        at: address,
        blocksLoopback: endpoint.kind !== 'local',
      }
      return (await (usesSsh ??= isBehindBastion()))
        ? probeThroughSsh(await nodeConnections.connectedHost(id, signal), url, options, signal)
        : probeSite(url, options, signal)
    },
  }
}
