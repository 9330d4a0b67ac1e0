// Reads the Traefik labels that explain a site's response.
import { linkRouters, readDefinitions, splitList, toLocalName } from '#shared/network/traefikDefinitions.ts'
import { memoize } from '#shared/util/memoize.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import type { ServiceSite } from './listSites.ts'
import type { ProbeResult } from './probeSite.ts'

const ACCESS_MIDDLEWARE =
  /^traefik\.http\.middlewares\.([^.]+)\.(?:(?:basic|digest|forward)auth|ip(?:allow|white)list)\./i

const listAccessMiddlewares = memoize(
  (services: ClusterState['services']) =>
    new Set(
      [...services.values()].flatMap(({ labels }) =>
        Object.keys(labels).flatMap((key) => ACCESS_MIDDLEWARE.exec(key)?.[1] ?? []),
      ),
    ),
)

export function readRouterOptions({ service, router, proxy }: ServiceSite) {
  const definitions = readDefinitions(service.labels)
  const found = linkRouters(service.name, definitions).find(
    ({ protocol, name }) => protocol === 'http' && name.toLowerCase() === router,
  )
  const services = definitions.filter(
    ({ protocol, section }) => protocol === 'http' && section === 'services',
  )
  // Without router labels, Traefik creates a router for the only service.
  const target = services.find(({ name }) => found === undefined || name === toLocalName(found.target ?? ''))
  const resolver = found?.options.get('tls.certresolver')
  return {
    middlewares: splitList(found?.options.get('middlewares')).map(toLocalName),
    resolver,
    hasNoResolver: resolver === undefined && proxy?.traefik?.hasDefaultResolver === false,
    port: router === null ? undefined : target?.options.get('loadbalancer.server.port'),
    portLabel: target && `${target.prefix}.loadbalancer.server.port`,
  }
}

/** Whether the proxy denied access, so that the request never reached the app. */
export function isAnsweredByProxy(
  probe: ProbeResult,
  site: ServiceSite,
  { services }: ClusterState,
): boolean {
  if (probe.kind !== 'answer') return probe.kind === 'clientCertificate'
  if (probe.hasTraefikRealm === true) return true
  if (probe.code < 300 || probe.code > 403) return false
  return readRouterOptions(site).middlewares.some((name) => listAccessMiddlewares(services).has(name))
}
