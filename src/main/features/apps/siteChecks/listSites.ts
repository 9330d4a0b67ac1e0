// Lists the URLs of a cluster, and decides which of them are checked.
import { readCanaryRecord } from '../../../../shared/apps/appStateLabels.ts'
import { isTraefik } from '../../../../shared/apps/proxyService.ts'
import type { Service } from '../../../../shared/model/service.ts'
import {
  CHECK_LABEL,
  findSiteTargets,
  isCheckDisabled,
  mayHaveSites,
  type SiteTarget,
} from '../../../../shared/network/siteCheckUrls.ts'
import { memoize } from '../../../../shared/util/memoize.ts'
import type { ClusterState } from '../../../core/state/clusterState.ts'

const MAX_SITES_PER_SERVICE = 20
const MAX_SITES_PER_CLUSTER = 200

export interface ServiceSite extends SiteTarget {
  readonly service: Service
  /** The Traefik service that routes the URL. */
  readonly proxy: Service | undefined
}

export interface ListedSite extends ServiceSite {
  readonly key: string
  /** The reason for not checking the URL. Null if the URL is checked. */
  readonly skipped: string | null
}

const listProxies = memoize((services: ClusterState['services']) =>
  [...services.values()].filter(({ image }) => isTraefik(image)).sort((a, b) => b.running - a.running),
)

/**
 * Finds the Traefik service that routes to `service`. If there are several Traefik services, prefers those
 * that share a network with `service`, and then the one with the most running tasks.
 */
export function findProxyOf(service: Service, services: ClusterState['services']): Service | undefined {
  const proxies = listProxies(services)
  return proxies.find(({ networks }) => networks.some((id) => service.networks.includes(id))) ?? proxies[0]
}

const targetsOf = memoize((service: Service, proxy: Service | undefined) =>
  // Skip canaries. A canary has the same URLs as its app, so they would be listed twice.
  mayHaveSites(service) && readCanaryRecord(service.labels) === null ? findSiteTargets(service, proxy) : [],
)

export const listSites = memoize((services: ClusterState['services']): ListedSite[] => {
  let count = 0
  const findReasonToSkip = (
    service: Service,
    { url, isPortUnknown, isConditional }: SiteTarget,
    index: number,
  ): string | null => {
    if (url === '') return `The label ${CHECK_LABEL} must list http:// or https:// URLs`
    if (isCheckDisabled(service)) return 'Checks are off for this service'
    if (service.mode.kind === 'replicated' && service.mode.replicas === 0) return 'The service is stopped'
    if (isPortUnknown === true) return `The port is unknown. Add the site’s URL to the ${CHECK_LABEL} label`
    if (isConditional === true)
      return `The rule matches only some requests. Add a matching URL to the ${CHECK_LABEL} label`
    if (index >= MAX_SITES_PER_SERVICE) return `Over the limit of ${MAX_SITES_PER_SERVICE} checks per service`
    count += 1
    return count > MAX_SITES_PER_CLUSTER
      ? `Over the limit of ${MAX_SITES_PER_CLUSTER} checks per cluster`
      : null
  }
  return [...services.values()].flatMap((service) => {
    const proxy = findProxyOf(service, services)
    return targetsOf(service, proxy).map((target, index) => ({
      ...target,
      service,
      proxy: target.router === null ? undefined : proxy,
      key: `${service.id} ${target.url}`,
      skipped: findReasonToSkip(service, target, index),
    }))
  })
})
