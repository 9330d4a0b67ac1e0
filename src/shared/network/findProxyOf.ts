import type { Service } from '../model/swarm/service.ts'
import { memoize } from '../util/memoize.ts'
import { isTraefik } from './proxyService.ts'

const listProxies = memoize((services: ReadonlyMap<string, Service>) =>
  [...services.values()].filter(({ image }) => isTraefik(image)).sort((a, b) => b.running - a.running),
)

/**
 * Finds the Traefik service that routes to `service`. If there are several Traefik services, prefers those
 * that share a network with `service`, and then the one with the most running tasks.
 */
export function findProxyOf(service: Service, services: ReadonlyMap<string, Service>): Service | undefined {
  const proxies = listProxies(services)
  return proxies.find(({ networks }) => networks.some((id) => service.networks.includes(id))) ?? proxies[0]
}
