// Asks Traefik which certificate it serves for each site that a new certificate covers. Traefik prefers an exact
// name to a wildcard, so a site may keep its certificate from Let's Encrypt.
import { AppError } from '#shared/errors.ts'
import { findRoutes } from '#shared/network/siteCheckUrls.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { Certificate } from '#core/certificates/parseCertificate.ts'
import { forEachConcurrent } from '#core/jobs/forEachConcurrent.ts'
import { findRunningNodes } from '#core/state/findRunningNodes.ts'
import { probeThroughSsh } from '../../siteChecks/index.ts'

const PARALLEL_REQUESTS = 8
const MAX_NAMED_SITES = 20
const SERVED = 'Traefik serves it for'

/** Throws AppError `operation.failed` if Traefik has no certificate for one of its names. */
export async function describeServedCertificates(
  { leaf, names, fingerprint }: Certificate,
  proxyId: string,
  { tools, signal }: Pick<ActionContext, 'tools' | 'signal'>,
): Promise<string> {
  const { services, tasks, nodes } = await tools.clusterState(signal)
  const routes = [...services.values()].flatMap((service) => findRoutes(service, services.get(proxyId)))
  const domains = [...new Set(routes.map(({ url }) => new URL(url).hostname))]
    .filter((name) => leaf.checkHost(name))
    .sort()
  // Let's Encrypt would hide that Traefik cannot load the certificate, except for a name without a site.
  const sample = (names.find((name) => name.startsWith('*.')) ?? names[0] ?? '').replace(
    '*',
    'swarmdeck-check',
  )
  const checked = new Set([...(leaf.checkHost(sample) ? [sample] : []), ...domains])
  const [nodeId = ''] = findRunningNodes(tasks, proxyId)
  const options = { at: nodes.get(nodeId)?.address ?? '', followsRedirects: false }
  const host = options.at === '' ? null : await tools.connectedHost(signal).catch(() => null)
  const results = new Map<string, string>()
  await forEachConcurrent([...checked], PARALLEL_REQUESTS, async (domain) => {
    const probe = host && (await probeThroughSsh(host, `https://${domain}`, options, signal))
    const served = probe?.kind === 'answer' ? probe.certificate : null
    if (served === null) return
    if (served.fingerprint === fingerprint) results.set(domain, SERVED)
    else if (served.matchesHost)
      results.set(domain, `Traefik serves another certificate, from ${served.issuer}, for`)
    else
      throw new AppError('operation.failed', 'Traefik did not load the certificate.', {
        hint: 'Traefik’s logs say why. It may not support the type or size of the key.',
      })
  })
  const groups = Map.groupBy(domains, (domain) => results.get(domain) ?? 'Not verified for')
  const parts = groups.entries().map(([text, sites]) => `${text} ${formatList(sites, MAX_NAMED_SITES)}`)
  return [
    results.values().some((text) => text === SERVED) ? 'Added' : 'Added, but not verified',
    ...parts,
  ].join('. ')
}
