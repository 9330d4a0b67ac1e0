import type { Service } from '#shared/model/swarm/service.ts'
import { isTraefik } from '#shared/network/proxyService.ts'
import { breaksRouter, findRouteProblems } from '#shared/network/routeProblems.ts'
import { findRoutes } from '#shared/network/siteCheckUrls.ts'
import type { ClusterState } from './clusterState.ts'

/** Returns the URLs of the services' Traefik routes, except routes that cannot work. */
export function findRouteUrls(
  services: readonly Service[],
  state: Pick<ClusterState, 'services' | 'networks'>,
): string[] {
  const all = [...state.services.values()]
  const proxies = all.filter(({ image }) => isTraefik(image))
  const problems = findRouteProblems(all, state.networks)
  return services.flatMap((service) =>
    findRoutes(service, proxies.length === 1 ? proxies[0] : undefined)
      .filter(
        ({ router }) => !problems.some((each) => each.service === service.name && breaksRouter(each, router)),
      )
      .map(({ url }) => url),
  )
}
