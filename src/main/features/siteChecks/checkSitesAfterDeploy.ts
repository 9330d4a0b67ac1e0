// Checks websites before and after a deploy. The deploy fails if a site that worked before no longer works.
import type { Service } from '#shared/model/swarm/service.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { pause } from '#shared/util/pause.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { SiteGuard, SiteVerdict } from '#core/actions/siteCheckAfterDeploy.ts'
import {
  findSuccessor,
  hasRoutingChanged,
  listDisplacedSites,
  listOwnSites,
  type DeployView,
} from './affectedSites.ts'
import { checkSite, requestSite, type CheckTools, type SiteResponse } from './checkSite.ts'
import type { Crash } from './findCrash.ts'
import type { ListedSite } from './listSites.ts'
import type { CertifiedSite } from './lostCertificate.ts'
import { hasResponded, isWorking, type ProbeResult } from './probeSite.ts'
import { isAnsweredByProxy } from './routerOptions.ts'
import { REFRESH_MARGIN_MS, waitForOldTasks } from './waitForOldTasks.ts'

export const POLL_INTERVAL_MS = 2000
export const REQUEST_TIMEOUT_MS = 20_000
const ERROR_GRACE_MS = 30_000
/**
 * How long to tolerate gateway errors and missing responses. Without a health check, Docker reports a service
 * as running while the app is still starting.
 */
export const STARTUP_GRACE_MS = 120_000
const ERRORS_TO_CONFIRM = 3
const MAX_REFRESH_MS = 5 * 60_000
/** How long to retry a site before a deploy. Keep it well below the timeout for starting an action. */
const MAX_BASELINE_RETRY_MS = 40_000

/** Rolls back the deploy and returns the names of the affected services. */
export type RollBack = (signal: AbortSignal) => Promise<string[]>

export interface DeployGuardDeps {
  /** Reads the deployed services from Docker, because the cluster state may lag behind. */
  readonly readView: (signal: AbortSignal) => Promise<DeployView>
  /** The IDs of the services that the deploy does not update. */
  readonly unchanged: readonly string[]
  readonly isRepair: boolean
  readonly tools: CheckTools
  /** Never rejects, and reads each version of a proxy only once. */
  readonly readRefreshDelayMs: (proxy: Service) => Promise<number>
  /** Checks only the services that the deploy updates. */
  readonly findCrash: (services: readonly Service[], signal: AbortSignal) => Promise<Crash | undefined>
  /** If the cluster is unreachable too, a missing response does not prove that a site is down. */
  readonly isReachable: (signal: AbortSignal) => Promise<boolean>
  readonly isExpectedUp: (site: ListedSite) => boolean
  /** Called if the deploy broke the site and was not rolled back. */
  readonly onLeftBroken: (site: ListedSite) => void
  /**
   * Records the service specs before the deploy, and returns a function that restores them. Null for a manual
   * deploy, which is never rolled back automatically.
   */
  readonly prepareRollback: ((services: readonly Service[]) => Promise<RollBack>) | null
}

interface GuardedSite extends ListedSite, Pick<CertifiedSite, 'certified'> {
  readonly workingAddress: string | null
  /** True if the site had server errors before the deploy. */
  readonly wasFailing?: boolean | undefined
}

type Outcome = { readonly site: GuardedSite } & (
  | { readonly state: 'up' | 'protected' | 'unknown' }
  | { readonly state: 'down'; readonly probe: ProbeResult }
)

export const describeProtected = (urls: string): string =>
  `The app behind ${urls} was not checked, because Traefik restricts access`

const isTemporaryError = (code: number): boolean => code >= 502 && code <= 504

/** Leaves out a plain 404, which may be the app's normal response. */
const isServerError = (probe: ProbeResult): boolean =>
  probe.kind === 'answer' ? !isWorking(probe) && !probe.isPlain404 : probe.kind === 'stalled'

const urlsOf = (sites: readonly ListedSite[]): string => formatList([...new Set(sites.map(({ url }) => url))])

/**
 * Finds the sites that currently work, and returns a function that checks them again after the deploy. Call
 * this before the deploy changes anything.
 */
export async function guardDeploy(deps: DeployGuardDeps, signal: AbortSignal): Promise<SiteGuard> {
  const before = await deps.readView(signal)
  const baseline = await Promise.all(
    listOwnSites(before, deps.unchanged).map(async (site) => {
      const response = await readBaseline(site, before, deps, signal)
      const wasFailing = deps.isRepair && response !== null && isServerError(response.probe)
      const { workingAddress = null, certified } = response ?? {}
      return { ...site, workingAddress, wasFailing, certified }
    }),
  )
  const guarded = baseline.filter(({ workingAddress, wasFailing }) => workingAddress !== null || wasFailing)
  // Traefik's settings are read during the rollout, so that the check does not wait for them.
  void readRefreshMs(guarded, deps)
  const rollBack = await deps.prepareRollback?.(
    before.services.filter(({ id }) => !deps.unchanged.includes(id)),
  )

  return async function* (stop): AsyncGenerator<string, SiteVerdict | null> {
    const after = await deps.readView(withTimeout(stop, REQUEST_TIMEOUT_MS)).catch(() => null)
    if (after === null && !stop.aborted)
      return guarded.length === 0 ? null : summarize(guarded.map((site) => ({ site, state: 'unknown' })))
    const sites = [
      ...guarded,
      ...listDisplacedSites(before, after ?? before).map((site) => ({ ...site, workingAddress: null })),
    ]
    const checkTasks = watchTasks(sites.length === 0 ? [] : (after?.services ?? []), deps, stop)
    const outcomes = after === null ? [] : yield* checkSites(sites, before, after, deps, stop)
    const crash = await checkTasks()
    if (after === null || stop.aborted)
      return { state: 'stopped', detail: 'Deployed, but the site checks were stopped before they finished' }
    const failures = outcomes.filter((outcome) => outcome.state === 'down')
    const first = failures.find(({ site }) => !site.wasFailing) ?? failures[0]
    const checked = outcomes.map(({ site }) => site)
    const problem = first
      ? describeFailure(first.site, first.probe, failures.length)
      : crash && 'The new version does not stay up'
    if (problem === undefined) return summarize(outcomes)

    const advice = crash?.detail ?? (first && (await explain(first.site, checked, after, deps, stop)))
    const leaveBroken = (detail: string): SiteVerdict => {
      for (const { site } of failures) deps.onLeftBroken(site)
      const names = [...failures.map(({ site }) => site.service.name), ...(crash ? [crash.service] : [])]
      return { state: 'failed', detail, failedServices: [...new Set(names)] }
    }
    if (rollBack === undefined || first?.site.wasFailing) return leaveBroken(`${problem}. ${advice}`)
    yield `${problem}. Rolling back`
    try {
      const names = formatList(await rollBack(stop))
      const rechecked = yield* checkSites(
        first ? failures.map(({ site }) => site) : checked,
        after,
        await deps.readView(withTimeout(stop, REQUEST_TIMEOUT_MS)),
        deps,
        stop,
      )
      const hasRecovered =
        rechecked.length > 0 && rechecked.every(({ state }) => state === 'up' || state === 'protected')
      const outcome = hasRecovered ? 'and the site works again' : 'but the site has not recovered'
      return { state: 'rolledBack', detail: `${problem}. Rolled back ${names}, ${outcome}. ${advice}` }
    } catch (error) {
      const reason = errorMessage(error).replace(/\.$/, '')
      return leaveBroken(`${problem}. ${advice}. The automatic rollback did not complete: ${reason}`)
    }
  }
}

/**
 * Traefik's route is outdated for a moment after a task is replaced, so one failed request is no reason to deploy
 * without a check.
 */
async function readBaseline(
  site: ListedSite,
  { state }: DeployView,
  { tools, isExpectedUp, readRefreshDelayMs }: DeployGuardDeps,
  signal: AbortSignal,
): Promise<SiteResponse | null> {
  const shouldWork = site.service.running > 0 && isExpectedUp(site)
  const startedAt = Date.now()
  for (;;) {
    const elapsedMs = Date.now() - startedAt
    const limit = withTimeout(signal, REQUEST_TIMEOUT_MS)
    const response = await requestSite(site, state, tools, limit, null).catch(() => null)
    if (response === null || signal.aborted) return null
    const { probe } = response
    const mayBeOutdated =
      probe.kind === 'answer' ? probe.isPlain404 || isTemporaryError(probe.code) : probe.kind === 'stalled'
    if (!shouldWork || !mayBeOutdated || site.proxy === undefined) return response
    const refreshMs = await readRefreshDelayMs(site.proxy)
    if (elapsedMs >= Math.min(refreshMs + REFRESH_MARGIN_MS, MAX_BASELINE_RETRY_MS)) return response
    await pause(POLL_INTERVAL_MS, signal)
  }
}

function summarize(outcomes: readonly Outcome[]): SiteVerdict | null {
  if (outcomes.length === 0) return null
  const urlsIn = (state: Outcome['state']): string =>
    urlsOf(outcomes.flatMap((outcome) => (outcome.state === state ? [outcome.site] : [])))
  const notes = [
    urlsIn('unknown') && `Could not verify ${urlsIn('unknown')}`,
    urlsIn('protected') && describeProtected(urlsIn('protected')),
  ].filter((note) => note !== '')
  return notes.length === 0
    ? { state: 'converged', detail: 'The site check passed' }
    : { state: 'converged', detail: notes.join('. '), isUnverified: true }
}

/**
 * Checks the tasks alongside the sites. The returned function checks them again if the site check had to wait, because
 * a task may have crashed meanwhile.
 */
export function watchTasks(
  services: readonly Service[],
  { findCrash }: Pick<DeployGuardDeps, 'findCrash'>,
  signal: AbortSignal,
): () => Promise<Crash | undefined> {
  const startedAt = Date.now()
  const early = findCrash(services, signal)
  return async () =>
    (await early) ?? (Date.now() - startedAt < POLL_INTERVAL_MS ? undefined : findCrash(services, signal))
}

function describeFailure({ url, wasFailing }: GuardedSite, probe: ProbeResult, count: number): string {
  const others = count > 1 ? ` and ${count - 1} more` : ''
  const earlier = wasFailing ? 'failed before the deploy, and still' : 'worked before the deploy, but'
  return `${url}${others} ${earlier} ${describeSymptom(probe)} afterward`
}

function describeSymptom(probe: ProbeResult): string {
  if (probe.kind !== 'answer') return 'did not respond'
  if (isWorking(probe)) return 'had no valid certificate'
  return probe.isRedirectLoop === true ? 'redirected in a loop' : `responded with ${probe.code}`
}

async function explain(
  site: GuardedSite,
  sites: readonly GuardedSite[],
  { state }: DeployView,
  { tools }: DeployGuardDeps,
  signal: AbortSignal,
): Promise<string> {
  const history = { workingAddress: site.workingAddress, listKnownSites: () => sites }
  const result = await checkSite(site, state, tools, withTimeout(signal, REQUEST_TIMEOUT_MS), history).catch(
    () => null,
  )
  if (result?.check.status !== 'bad') return `Check the logs of ${site.service.name}`
  const { text, hint, code } = result.check
  return (text === `Responds with ${code}` ? hint : `${text}. ${hint}`).replace(/\.$/, '')
}

/** Returns how long the sites' proxies may take to apply a change. */
export async function readRefreshMs(
  sites: readonly ListedSite[],
  { readRefreshDelayMs }: Pick<DeployGuardDeps, 'readRefreshDelayMs'>,
): Promise<number> {
  const delays = await Promise.all(sites.flatMap(({ proxy }) => proxy ?? []).map(readRefreshDelayMs))
  return Math.max(0, ...delays.map((delay) => delay + REFRESH_MARGIN_MS))
}

/** Waits until Traefik has applied the change from `before` to `after`, and checks the sites that remain. */
async function* checkSites(
  previous: readonly GuardedSite[],
  before: DeployView,
  after: DeployView,
  deps: DeployGuardDeps,
  signal: AbortSignal,
): AsyncGenerator<string, Outcome[]> {
  const readView = () => deps.readView(withTimeout(signal, REQUEST_TIMEOUT_MS)).catch(() => after)
  const sites = previous.flatMap((site) => {
    const successor = findSuccessor(site, after)
    const { workingAddress, wasFailing, certified } = site
    return successor === undefined ? [] : { ...successor, workingAddress, wasFailing, certified }
  })
  if (sites.length === 0) return []
  const refreshMs = await readRefreshMs(sites, deps)
  if (refreshMs > MAX_REFRESH_MS) return sites.map((site) => ({ site, state: 'unknown' }))
  const refreshedAt = Date.now() + refreshMs
  const draining = waitForOldTasks(after, deps.unchanged, refreshMs, readView, signal)
  if (refreshMs > 0 && hasRoutingChanged(before, after)) {
    yield 'Waiting for Traefik to read the new labels'
    await pause(refreshMs, signal)
  }
  yield `Checking ${urlsOf(sites)}`
  await draining
  const outcomes = await Promise.all(sites.map((site) => waitForSite(site, after, refreshedAt, deps, signal)))
  if (outcomes.every(({ state }) => state !== 'down')) return outcomes
  // In the meantime, someone may have stopped the service or turned off its checks.
  const latest = await readView()
  return outcomes.filter(({ site }) => findSuccessor(site, latest) !== undefined)
}

const isUp = (response: SiteResponse | null): boolean =>
  response !== null && isWorking(response.probe) && response.certificateLoss === undefined

/** Polls the site until its status is stable. */
async function waitForSite(
  site: GuardedSite,
  view: DeployView,
  refreshedAt: number,
  deps: DeployGuardDeps,
  signal: AbortSignal,
): Promise<Outcome> {
  const startedAt = Date.now()
  const deadlineAfter = (graceMs: number): number =>
    Math.max(startedAt + graceMs, refreshedAt + ERROR_GRACE_MS / 2)
  const read = () => readEvidence(site, view, deps, withTimeout(signal, REQUEST_TIMEOUT_MS)).catch(() => null)
  let errors = 0
  while (!signal.aborted && Date.now() < deadlineAfter(STARTUP_GRACE_MS) + ERROR_GRACE_MS) {
    // Require two successes, because Traefik may alternate between a working task and a broken one.
    const [first, second] = await Promise.all([read(), read()])
    const response = isUp(first) ? second : first
    const probe = response?.probe ?? null
    errors = probe !== null && !isUp(response) ? errors + 1 : 0
    if (probe !== null && isUp(response))
      return { site, state: isAnsweredByProxy(probe, site, view.state) ? 'protected' : 'up' }
    const mayBeStarting =
      probe !== null &&
      site.problem === undefined &&
      (probe.kind !== 'answer' || isTemporaryError(probe.code))
    if (Date.now() >= deadlineAfter(mayBeStarting ? STARTUP_GRACE_MS : ERROR_GRACE_MS)) {
      if (probe === null || (site.wasFailing && !isServerError(probe))) break
      if (isWorking(probe) && response?.certificateLoss === 'reissuing') break
      if (errors >= ERRORS_TO_CONFIRM) return { site, state: 'down', probe }
    }
    await pause(POLL_INTERVAL_MS, signal)
  }
  return { site, state: 'unknown' }
}

/** Returns null if the result says nothing about the deploy. */
async function readEvidence(
  site: GuardedSite,
  { state, services }: DeployView,
  { tools, isReachable, unchanged }: DeployGuardDeps,
  signal: AbortSignal,
): Promise<SiteResponse | null> {
  const response = await requestSite(site, state, tools, signal, site.workingAddress)
  const { probe } = response
  if (hasResponded(probe)) return response
  if (!('address' in probe)) return null
  // A deploy cannot close the port of a proxy that it leaves alone.
  const isProxyUpdated = services.some(({ id }) => id === site.proxy?.id && !unchanged.includes(id))
  const isClosed = (probe.kind === 'refused' || probe.kind === 'silent') && probe.port === undefined
  if (isClosed && site.proxy !== undefined && !isProxyUpdated) return null
  return (await isReachable(signal)) ? response : null
}
