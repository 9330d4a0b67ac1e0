// Lists the URLs of a cluster, and decides which of them are checked.
import { readCanaryRecord } from '#shared/apps/appStateLabels.ts'
import { findProxyOf } from '#shared/network/findProxyOf.ts'
import { DOMAINS_LABEL } from '#shared/compose/projectDomains.ts'
import { isUpdateInProgress, type Service } from '#shared/model/swarm/service.ts'
import { breaksRouter, findRouteProblems, type RouteProblem } from '#shared/network/routeProblems.ts'
import {
  CHECK_LABEL,
  findSiteTargets,
  isCheckDisabled,
  mayHaveSites,
  type SiteTarget,
} from '#shared/network/siteCheckUrls.ts'
import { memoize } from '#shared/util/memoize.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { isStopped } from '#shared/model/swarm/stoppedService.ts'

const MAX_SITES_PER_SERVICE = 20
const MAX_SITES_PER_CLUSTER = 200

export interface ServiceSite extends SiteTarget {
  readonly service: Service
  /** The Traefik service that routes the URL. */
  readonly proxy: Service | undefined
  /** A mistake in the specs that breaks the route. If the mistake also hides the domain, `url` is empty. */
  readonly problem?: RouteProblem | undefined
}

export interface ListedSite extends ServiceSite {
  readonly key: string
  /** The reason for not checking the URL. Null if the URL is checked. */
  readonly skipped: string | null
}

const targetsOf = memoize((service: Service, proxy: Service | undefined) => findSiteTargets(service, proxy))

export const listSites = ({ services, networks }: Pick<ClusterState, 'services' | 'networks'>) =>
  collectSites(services, networks)

const collectSites = memoize(
  (services: ClusterState['services'], networks: ClusterState['networks']): ListedSite[] => {
    const problems = Map.groupBy(
      findRouteProblems(services.values(), networks).filter(
        ({ kind, routers }) => routers.length > 0 || kind === 'containerLabels',
      ),
      ({ service }) => service,
    )
    let count = 0
    const findReasonToSkip = (
      { url, isPortUnknown, isConditional, service, problem }: ServiceSite,
      index: number,
    ): string | null => {
      if (url === '' && problem === undefined)
        return `The label ${CHECK_LABEL} must list http:// or https:// URLs`
      if (isCheckDisabled(service)) return 'Checks are off for this service'
      if (isStopped(service) || (service.mode.kind === 'replicated' && service.mode.replicas === 0))
        return 'The service is stopped'
      if (isPortUnknown === true && problem === undefined)
        return `The port is unknown. Add the site’s URL to the ${CHECK_LABEL} label`
      if (isConditional === true)
        return `The rule matches only some requests. Add a matching URL to the ${CHECK_LABEL} label`
      if (index >= MAX_SITES_PER_SERVICE)
        return `Over the limit of ${MAX_SITES_PER_SERVICE} checks per service`
      count += 1
      return count > MAX_SITES_PER_CLUSTER
        ? `Over the limit of ${MAX_SITES_PER_CLUSTER} checks per cluster`
        : null
    }
    return [...services.values()].flatMap((service) => {
      // Skip canaries. A canary has the same URLs as its app, so they would be listed twice.
      if (!mayHaveSites(service) || readCanaryRecord(service.labels) !== null) return []
      const proxy = findProxyOf(service, services)
      const ownProblems = problems.get(service.name) ?? []
      const sites = targetsOf(service, proxy).map((target): ServiceSite => ({
        ...target,
        service,
        proxy: target.router === null ? undefined : proxy,
        problem: ownProblems.find((each) => breaksRouter(each, target.router)),
      }))
      const [problem] = ownProblems
      if (problem !== undefined && sites.every(({ url, router }) => url !== '' && router === null))
        sites.push({ url: '', query: '', router: null, service, proxy, problem })
      return sites.map((site, index) => ({
        ...site,
        key: `${service.id} ${site.url}`,
        skipped: findReasonToSkip(site, index),
      }))
    })
  },
)

/** Whether requests are sent to the site. */
export const isRequested = ({ url, skipped }: ListedSite): boolean => url !== '' && skipped === null

/** Omits a service during its update, because a stop-first update interrupts its site by design. */
export const selectProjectSites = (sites: readonly ListedSite[], stack: string): ListedSite[] =>
  sites
    .filter(isRequested)
    .filter(({ service }) => service.stack === stack && DOMAINS_LABEL in service.labels)
    .filter(({ service }) => !isUpdateInProgress(service.update.state))
