// Decides which sites a deploy must not break, by comparing the services before and after it.
import type { Service } from '#shared/model/swarm/service.ts'
import { hostAndPath } from '#shared/network/siteCheckUrls.ts'
import { stableStringify } from '#shared/util/json.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { isRequested, type ListedSite } from './listSites.ts'

const MAX_SITES = 20

export interface DeployView {
  readonly state: ClusterState
  /** The services of the deploy that exist. */
  readonly services: readonly Service[]
  /** All sites of the cluster. */
  readonly sites: readonly ListedSite[]
  /** The monitor period of each service's updates, by service ID. */
  readonly monitorMs?: ReadonlyMap<string, number>
}

const routingOf = ({ labels, networks }: Service): string =>
  stableStringify([
    Object.fromEntries(Object.entries(labels).filter(([key]) => /^traefik\./i.test(key))),
    networks.toSorted(),
  ])

/** Whether the deploy changed the labels or networks that Traefik reads. */
export function hasRoutingChanged(before: DeployView, after: DeployView): boolean {
  const summarize = ({ services }: DeployView): string =>
    services
      .filter(({ labels }) => Object.keys(labels).some((key) => /^traefik\./i.test(key)))
      .map((service) => service.id + routingOf(service))
      .sort()
      .join()
  return summarize(before) !== summarize(after)
}

/** Lists the sites of the deployed services, and then the sites behind a proxy that the deploy updates. */
export function listOwnSites({ services, sites }: DeployView, unchanged: readonly string[]): ListedSite[] {
  const ids = new Set(services.map(({ id }) => id))
  const own = sites.filter(({ service }) => ids.has(service.id))
  const behind = sites.filter(
    ({ service, proxy }) =>
      proxy !== undefined && ids.has(proxy.id) && !unchanged.includes(proxy.id) && !ids.has(service.id),
  )
  return [...own, ...behind].filter(isRequested).slice(0, MAX_SITES)
}

/** Lists the sites of other services that lost their route, because a deployed service took one of its names. */
export function listDisplacedSites(before: DeployView, after: DeployView): ListedSite[] {
  const names = new Set(after.services.map(({ name }) => name))
  const intact = new Set(before.sites.flatMap(({ key, problem }) => (problem === undefined ? key : [])))
  return after.sites
    .filter(
      ({ key, service, problem }) =>
        intact.has(key) &&
        !names.has(service.name) &&
        problem?.otherServices?.some((name) => names.has(name)),
    )
    .filter(isRequested)
    .slice(0, MAX_SITES)
}

/** Returns the site as it must work after the deploy, or undefined if the deploy removed it on purpose. */
export function findSuccessor(site: ListedSite, { state, sites }: DeployView): ListedSite | undefined {
  const { proxy } = site
  const proxyMode = proxy && state.services.get(proxy.id)?.mode
  if (proxyMode?.kind === 'replicated' && proxyMode.replicas === 0) return undefined
  // The route may have moved to another service, scheme or port.
  const similar = sites.filter(({ url }) => hostAndPath(url) === hostAndPath(site.url))
  const requested = similar.filter(isRequested)
  const successor =
    requested.find(({ key }) => key === site.key) ??
    requested.find(({ url }) => url === site.url) ??
    requested[0]
  if (successor !== undefined) return successor
  const broken = sites.find(
    ({ service, url, skipped }) => service.id === site.service.id && url === '' && skipped === null,
  )
  // If the service's labels are the same, then the proxy has stopped publishing the route's port.
  const unpublished = similar.find(
    ({ service, isPortUnknown }) => isPortUnknown === true && routingOf(service) === routingOf(site.service),
  )
  const current = broken ?? unpublished
  return current && { ...site, service: current.service, proxy: current.proxy, problem: current.problem }
}
