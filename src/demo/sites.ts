// Fakes the certificates and the history of the demo's websites.
import { DAY_MS } from '#shared/util/unitSizes.ts'

/** A period without a cause was not watched. The first one ends when the site was added. */
type Period = readonly [daysAgo: number, minutes: number, cause?: string]

const GAP: Period = [38.4, 3100]
const PROXY_OUTAGE: Period = [17.3, 6, 'edge_traefik is not running']
const PERIODS: Readonly<Record<string, readonly Period[]>> = {
  shop: [[95, 0], [61.2, 47, 'Responds with 500'], GAP, PROXY_OUTAGE, [4.1, 3, 'No healthy tasks']],
  git: [[95, 0], [72.6, 310, 'Certificate expired'], GAP, PROXY_OUTAGE],
  files: [[52, 0], GAP, PROXY_OUTAGE],
  grafana: [[12, 0]],
}

export const listDemoIntervals = (now: number) =>
  Object.entries(PERIODS).flatMap(([name, periods]) =>
    periods.flatMap(([daysAgo, minutes, cause], index) => {
      const site = `${name}.example.test`
      const since = now - Math.round(daysAgo * DAY_MS)
      const until = since + minutes * 60_000
      const up = { site, since: until, until: now - Math.round((periods[index + 1]?.[0] ?? 0) * DAY_MS) }
      return cause === undefined ? [up] : [{ site, since, until, down: { cause, stack: name } }, up]
    }),
  )

export function getDemoCertificate(host: string) {
  const [issuer, name, days] = /^(?:git|files)\./.test(host)
    ? ['Example Corp', '*.example.test', 143.5]
    : ['Let’s Encrypt', host, host.startsWith('grafana.') ? 38.5 : 61.5]
  const validTo = new Date(Date.now() + days * DAY_MS)
  return { trusted: true, subject: name, names: [name], issuer, validTo, fingerprint: '' }
}
