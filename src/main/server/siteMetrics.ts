// Prometheus gauges for the websites that Swarmdeck monitors.
import type { MonitoredSite } from '#shared/model/apps/site.ts'
import type { Sample } from './automationMetrics.ts'

/** Defines a gauge with a sample per site. A site is included only if it is confirmed to be up or down. */
const siteGauge = (name: string, help: string, read: (site: MonitoredSite) => Sample | null) => ({
  name,
  help,
  samples: (sites: readonly MonitoredSite[]): Sample[] =>
    sites.flatMap((site): Sample[] => {
      const sample = site.state === 'up' || site.state === 'down' ? read(site) : null
      return sample === null ? [] : [[{ service: site.service, url: site.url, ...sample[0] }, sample[1]]]
    }),
})

export const SITE_GAUGES = [
  siteGauge('site_up', 'Whether a site works.', ({ state }) => [{}, Number(state === 'up')]),
  siteGauge(
    'site_problem',
    'The cause of a site’s failure or warning. The value is 1 for the current cause.',
    ({ cause }) => (cause === undefined ? null : [{ cause }, 1]),
  ),
  siteGauge(
    'site_response_seconds',
    'Time to connect to a site and receive its response.',
    ({ responseMs }) => (responseMs === undefined ? null : [{}, responseMs / 1000]),
  ),
  siteGauge(
    'site_certificate_expiry_seconds',
    'Expiry time of a site’s certificate, in seconds since 1970.',
    ({ certificate }) =>
      certificate === null ? null : [{}, Math.floor(Date.parse(certificate.validTo) / 1000)],
  ),
]
