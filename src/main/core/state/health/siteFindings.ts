// Reports websites that are down or whose certificate expires soon. Problems are grouped by service. If the
// reverse proxy has failed, all of its sites are reported as one problem.
import type { HealthReason } from '#shared/state/cluster.ts'
import type { MonitoredSite } from '#shared/model/apps/site.ts'
import type { ClusterState } from '../clusterState.ts'
import { listNames } from './shareFindings.ts'

type SiteFinding = Omit<HealthReason, 'evidence' | 'action'>

const CAUSE_LABELS = {
  dns: 'DNS',
  proxy: 'Proxy',
  route: 'Route',
  certificate: 'Certificate',
  service: 'Service',
}

export function siteFindings({
  sites = [],
  services,
}: Pick<ClusterState, 'sites' | 'services'>): SiteFinding[] {
  const current = sites.filter(({ serviceId }) => services.has(serviceId))
  const report = (
    affected: readonly MonitoredSite[],
    findOwner: (site: MonitoredSite) => string,
    describe: (first: MonitoredSite, names: string, count: number) => Omit<SiteFinding, 'link'>,
  ): SiteFinding[] =>
    [...Map.groupBy(affected, findOwner)].flatMap(([id, group]) => {
      const names = [
        ...new Set(group.map(({ url, service }) => url.replace(/^https?:\/\//, '') || `of ${service}`)),
      ]
      const link = { kind: 'service' as const, id, name: services.get(id)?.name ?? id }
      const users = [...new Set(group.map(({ service }) => service))]
      return group[0] === undefined
        ? []
        : { ...describe(group[0], listNames(names), names.length), link, services: users }
    })
  return [
    ...report(
      current.filter(({ state }) => state === 'down'),
      ({ cause, proxyId, serviceId }) =>
        cause === 'proxy' && proxyId !== null && services.has(proxyId) ? proxyId : serviceId,
      ({ cause = 'service', text, hint, record }, names, count) => ({
        severity: 'critical',
        kind: 'siteDown',
        cause,
        text: count === 1 ? `the site ${names} is down` : `the sites ${names} are down`,
        because: `${CAUSE_LABELS[cause]}: ${text}`,
        remedy: record === null ? hint : `${hint} DNS record: ${record}`,
      }),
    ),
    ...report(
      current.filter(({ state, certificate }) => state === 'up' && certificate?.expiresSoon === true),
      ({ serviceId }) => serviceId,
      ({ text, hint }, names) => ({
        severity: 'degraded',
        kind: 'siteCertificate',
        cause: 'certificate',
        text: `the certificate for ${names} expires soon`,
        because: text,
        remedy: hint,
      }),
    ),
  ]
}
