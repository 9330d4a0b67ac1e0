// Checks the domains that a deploy adds or repeats. A missing DNS record or certificate leaves the deploy unverified, but an app
// that does not respond to Traefik fails it.
import type { Service } from '#shared/model/swarm/service.ts'
import { listCertifiedDomains } from '#shared/compose/certificateRetry.ts'
import { readRoute } from '#shared/compose/projectDomains.ts'
import { isCheckDisabled } from '#shared/network/siteCheckUrls.ts'
import { pause } from '#shared/util/pause.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { SiteGuard, SiteVerdict } from '#core/actions/siteCheckAfterDeploy.ts'
import { listOwnSites } from './affectedSites.ts'
import { checkSite, NO_HISTORY } from './checkSite.ts'
import {
  describeProtected,
  POLL_INTERVAL_MS,
  readRefreshMs,
  REQUEST_TIMEOUT_MS,
  STARTUP_GRACE_MS,
  watchTasks,
  type DeployGuardDeps,
} from './checkSitesAfterDeploy.ts'
import { isGatewayError, RETRY_HINT } from './diagnoseSite.ts'
import type { ListedSite } from './listSites.ts'
import { waitForOldTasks } from './waitForOldTasks.ts'

/** Covers Traefik's next refresh, and a certificate from Let’s Encrypt. */
const ROUTE_GRACE_MS = 60_000
/** Traefik usually has the route within this time, so the first polls are frequent. */
const FAST_POLLS_FOR_MS = 4000
const FAST_POLL_INTERVAL_MS = 250

type Deps = Pick<DeployGuardDeps, 'readView' | 'tools' | 'unchanged' | 'readRefreshDelayMs' | 'findCrash'> & {
  readonly repeatedDomains: readonly string[]
  /** Rejects if the last request was too recent. */
  readonly requestCertificate: (service: Service, signal: AbortSignal) => Promise<unknown>
}

export const withNewDomains = (guard: SiteGuard, newDomains: readonly string[], deps: Deps): SiteGuard =>
  async function* (signal) {
    const domains = [...newDomains, ...deps.repeatedDomains]
    const verdict = yield* guard(signal)
    if (domains.length === 0 || (verdict !== null && verdict.state !== 'converged')) return verdict
    yield `Checking ${formatList(domains)}`
    const readView = () => deps.readView(withTimeout(signal, REQUEST_TIMEOUT_MS))
    const view = await readView().catch(() => null)
    const checkTasks = watchTasks(view?.services ?? [], deps, signal)
    if (view !== null) {
      const refreshMs = await readRefreshMs(listOwnSites(view, []), deps)
      await waitForOldTasks(view, deps.unchanged, refreshMs, () => readView().catch(() => view), signal)
      // Until Traefik has read the new labels, an earlier route answers for a path or without the password.
      if (newDomains.some((each) => each.includes('/') || hasPassword(findSite(view.sites, each))))
        await pause(refreshMs, signal)
    }
    const results = await Promise.all(domains.map((domain) => waitForDomain(domain, deps, signal)))
    const crash = await checkTasks()
    if (crash) return { state: 'failed', detail: crash.detail, failedServices: [crash.service] }
    if (signal.aborted)
      return { state: 'stopped', detail: 'Deployed, but the check of the domain was stopped' }
    const problems = [verdict, ...results]
      .filter((each) => each !== null)
      .filter(({ isUnverified }) => isUnverified)
    if (problems.length === 0) return { state: 'converged', detail: 'The site check passed' }
    return {
      state: problems.some(({ state }) => state === 'failed') ? 'failed' : 'converged',
      detail: [...new Set(problems.map(({ detail }) => detail))].join('. '),
      isUnverified: true,
    }
  }

/** Returns null once the domain works. */
async function waitForDomain(domain: string, deps: Deps, signal: AbortSignal): Promise<SiteVerdict | null> {
  const startedAt = Date.now()
  const isRepeated = deps.repeatedDomains.includes(domain)
  let hasRequested = false
  const getIntervalMs = () =>
    Date.now() - startedAt < FAST_POLLS_FOR_MS ? FAST_POLL_INTERVAL_MS : POLL_INTERVAL_MS
  for (; !signal.aborted; await pause(getIntervalMs(), signal)) {
    const result = await checkDomain(domain, deps, withTimeout(signal, REQUEST_TIMEOUT_MS)).catch(
      () => undefined,
    )
    if (result === null) return null
    if (typeof result === 'string')
      return { state: 'converged', detail: `${domain} was not checked. ${result}`, isUnverified: true }
    const isProtected = hasPassword(result?.site)
    if (isProtected && result?.probe.kind === 'answer' && result.probe.code < 300) {
      if (Date.now() - startedAt < ROUTE_GRACE_MS) continue
      const detail = `${domain} answers without its password. Check Traefik’s log, and other routes for this domain`
      return { state: 'failed', detail, isUnverified: true }
    }
    if (result?.check.status === 'ok')
      return isProtected
        ? { state: 'converged', detail: describeProtected(result.site.url), isUnverified: true }
        : null
    const {
      cause,
      text = 'It could not be checked',
      hint = '',
      record,
      code = 0,
      isCertificateMissing,
    } = result?.check ?? {}
    // Traefik has already tried again if this deploy changed the service.
    if (result && isCertificateMissing && !hasRequested && deps.unchanged.includes(result.service.id)) {
      hasRequested = true
      await deps.requestCertificate(result.service, withTimeout(signal, REQUEST_TIMEOUT_MS)).catch(() => {})
    }
    const isBroken = cause === 'service' && isGatewayError(code)
    // Waiting changes neither a DNS record, nor a route or certificate that Traefik already has.
    const isSettled =
      (cause === 'dns' && result?.probe.kind !== 'stalled' && code !== 404) ||
      ((cause === 'certificate' || (isRepeated && !isBroken)) && !isCertificateMissing)
    if (!isSettled && Date.now() - startedAt < (isBroken ? STARTUP_GRACE_MS : ROUTE_GRACE_MS)) continue
    const retries = record && result && listCertifiedDomains(result.service).length > 0
    const detail = [
      `${domain} is not ready: ${text}.`,
      hint,
      record && `The record is ${record}.`,
      retries && `Once it is correct, ${RETRY_HINT}`,
    ]
    const state = isBroken ? 'failed' : 'converged'
    return { state, detail: detail.filter(Boolean).join(' ').replace(/\.$/, ''), isUnverified: true }
  }
  return null
}

/** @param address a domain with an optional path */
function findSite(sites: readonly ListedSite[], address: string): ListedSite | undefined {
  const { hostname, pathname } = new URL(`http://${address}`)
  return sites.find(({ url }) => URL.parse(url)?.hostname === hostname && new URL(url).pathname === pathname)
}

const hasPassword = (site: ListedSite | undefined): boolean =>
  site !== undefined && Boolean(readRoute(site.service.name, site.service.labels)?.login)

/** Returns null if the site's checks are off, any other reason to skip it as text, and undefined if it is not listed yet. */
async function checkDomain(domain: string, { readView, tools }: Deps, signal: AbortSignal) {
  const { state, sites } = await readView(signal)
  const site = findSite(sites, domain)
  if (site?.skipped) return isCheckDisabled(site.service) ? null : site.skipped
  return site && { ...(await checkSite(site, state, tools, signal, NO_HISTORY)), site, service: site.service }
}
