// Checks websites before and after a deploy. The deploy fails if a site that worked before now responds with
// server errors.
import { errorMessage } from '../../../../shared/util/errorMessage.ts'
import { pause } from '../../../../shared/util/pause.ts'
import { formatList } from '../../../core/actions/previewText.ts'
import type { SiteGuard, SiteVerdict } from '../../../core/actions/siteCheckAfterDeploy.ts'
import type { ListedSite } from './listSites.ts'

const MAX_SITES = 20
const POLL_INTERVAL_MS = 2000
const ERROR_GRACE_MS = 30_000
/**
 * How long to tolerate gateway errors after a deploy. Without a health check, Docker reports a service as
 * running while the app is still starting. The proxy responds with 502, 503 or 504 during that time.
 */
const STARTUP_GRACE_MS = 120_000
const ERRORS_TO_CONFIRM = 3

/** Rolls back the deploy and returns the names of the affected services. */
export type RollBack = (signal: AbortSignal) => Promise<string[]>

export interface DeployGuardDeps {
  /** The current sites of the deployed services. */
  readonly sites: () => readonly ListedSite[]
  /** Returns the HTTP status code, or null if the site did not respond. */
  readonly readStatus: (site: ListedSite, signal: AbortSignal) => Promise<number | null>
  /** Called if the deploy broke the site and was not rolled back. */
  readonly onLeftBroken?: (site: ListedSite) => void
  /**
   * Records the service specs before the deploy, and returns a function that restores them. Null for a manual
   * deploy, which is never rolled back automatically.
   */
  readonly prepareRollback: (() => Promise<RollBack>) | null
}

const isOk = (code: number | null): boolean => code !== null && code < 500
const isServerError = (code: number | null): code is number => code !== null && code >= 500

/**
 * Finds the sites that currently work, and returns a function that checks them again after the deploy.
 * Returns undefined if no site works. Call this before the deploy changes anything.
 */
export async function guardDeploy(
  deps: DeployGuardDeps,
  signal: AbortSignal,
): Promise<SiteGuard | undefined> {
  const sites = deps.sites().slice(0, MAX_SITES)
  const codes = await Promise.all(sites.map((site) => deps.readStatus(site, signal)))
  const working = sites.filter((_, index) => isOk(codes[index] ?? null))
  if (working.length === 0) return undefined
  const rollBack = await deps.prepareRollback?.()
  const urlsOf = (group: readonly ListedSite[]): string => formatList(group.map(({ url }) => url))

  return async function* (stop): AsyncGenerator<string, SiteVerdict> {
    yield `Checking ${urlsOf(working)}`
    const results = await Promise.all(
      working.map(async (site) => ({ ...site, code: await waitForSite(site, deps, stop) })),
    )
    if (stop.aborted)
      return { state: 'stopped', detail: 'Deployed, but the site checks were stopped before they finished' }
    const broken = results.find(({ code }) => isServerError(code))
    if (broken === undefined) {
      const unverified = results.filter(({ code }) => code === null)
      const detail =
        unverified.length > 0 ? `Could not verify ${urlsOf(unverified)}` : 'The site check passed'
      return { state: 'converged', detail, ...(unverified.length > 0 && { isUnverified: true }) }
    }
    const problem = `${broken.url} worked before the deploy, but responded with ${broken.code} afterward`
    if (rollBack === undefined) {
      deps.onLeftBroken?.(broken)
      return { state: 'failed', detail: `${problem}. Check the logs, or roll back` }
    }
    yield `${problem}. Rolling back`
    try {
      const names = formatList(await rollBack(stop))
      const outcome = isOk(await waitForSite(broken, deps, stop))
        ? 'and the site works again'
        : 'but the site has not recovered'
      return { state: 'rolledBack', detail: `${problem}. Rolled back ${names}, ${outcome}` }
    } catch (error) {
      deps.onLeftBroken?.(broken)
      const reason = errorMessage(error).replace(/\.$/, '')
      return { state: 'failed', detail: `${problem}. The automatic rollback did not complete: ${reason}` }
    }
  }
}

/**
 * Polls the site until its status is stable, and returns that status. Returns null if the result is
 * inconclusive.
 */
async function waitForSite(
  site: ListedSite,
  deps: DeployGuardDeps,
  signal: AbortSignal,
): Promise<number | null> {
  const startedAt = Date.now()
  let successes = 0
  let errors = 0
  // Stop if the site is no longer monitored. The deploy may have removed the route, stopped the service or
  // turned off site checks.
  while (!signal.aborted && deps.sites().some(({ key }) => key === site.key)) {
    const code = await deps.readStatus(site, signal)
    successes = isOk(code) ? successes + 1 : 0
    errors = isServerError(code) ? errors + 1 : 0
    // Require two successes in a row, because the first response may still come from an old task.
    if (successes === 2) return code
    const elapsedMs = Date.now() - startedAt
    const isStarting = code !== null && code >= 502 && code <= 504
    const isOverdue = elapsedMs >= (isStarting ? STARTUP_GRACE_MS : ERROR_GRACE_MS)
    if (isOverdue && (code === null || errors >= ERRORS_TO_CONFIRM)) return code
    if (elapsedMs >= STARTUP_GRACE_MS + ERROR_GRACE_MS) break
    await pause(POLL_INTERVAL_MS, signal)
  }
  return null
}
