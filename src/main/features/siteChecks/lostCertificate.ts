// Decides whether a site has lost its certificate. The periodic checks and the checks of a deploy share this rule.
import { z } from 'zod'
import type { ClusterState } from '#core/state/clusterState.ts'
import { findRunningNodes } from '#core/state/findRunningNodes.ts'
import type { ServiceSite } from './listSites.ts'
import type { ProbeResult } from './probeSite.ts'
import { readRouterOptions } from './routerOptions.ts'

/** The time that Traefik gets to obtain its certificates again, on another node or from another authority. */
const REISSUE_GRACE_MS = 10 * 60_000
/** A domain can have a DNS record for each node. */
const MAX_ADDRESSES = 16

export const certificateHistory = z.object({
  /** The IP addresses that have served a valid certificate for the site. */
  addresses: z.array(z.string()),
  /** Traefik's authority and the IDs of its nodes. */
  setup: z.array(z.string()),
  /** When Traefik got a new authority or node. */
  changedAt: z.number(),
})
export type CertificateHistory = z.infer<typeof certificateHistory>

export interface CertifiedSite extends ServiceSite {
  /** Omitted if the site has never served a valid certificate. */
  readonly certified?: CertificateHistory | undefined
}

export interface CertificateStatus {
  /** The new value for `CertifiedSite.certified`. */
  readonly certified?: CertificateHistory | undefined
  readonly certificateLoss?: 'lost' | 'reissuing'
}

export function trackCertificate(
  probe: ProbeResult,
  site: CertifiedSite,
  { tasks }: Pick<ClusterState, 'tasks'>,
  now = Date.now(),
): CertificateStatus {
  const { proxy, certified: previous } = site
  const { resolver, hasNoResolver } = readRouterOptions(site)
  const setup = [`${resolver} ${proxy?.traefik?.acmeServers ?? ''}`, ...findRunningNodes(tasks, proxy?.id)]
  const hasChanged = previous !== undefined && setup.some((each) => !previous.setup.includes(each))
  // Traefik can respond before its task is listed as running, so the first known node is not a move.
  const isFirstNode = previous?.setup.length === 1 && previous.setup[0] === setup[0]
  const certified = hasChanged ? { ...previous, setup, ...(!isFirstNode && { changedAt: now }) } : previous
  if (probe.kind !== 'answer' || probe.certificate === null) return { certified }
  const { trusted, matchesHost, issuer, validTo } = probe.certificate
  if ((trusted || matchesHost) && !/staging/i.test(issuer) && validTo.getTime() > now) {
    const addresses = [...new Set([...(previous?.addresses ?? []), probe.address])].slice(-MAX_ADDRESSES)
    return { certified: { setup, changedAt: 0, ...certified, addresses } }
  }
  if (certified?.addresses.includes(probe.address) !== true) return { certified }
  // Without a resolver, waiting does not bring the certificate back.
  const isReissuing = !hasNoResolver && now - certified.changedAt < REISSUE_GRACE_MS
  return { certified, certificateLoss: isReissuing ? 'reissuing' : 'lost' }
}
