// Checks the websites of one cluster periodically, and confirms each failure before reporting it.
import { isDeepStrictEqual } from 'node:util'
import type { MonitoredSite } from '#shared/model/apps/site.ts'
import { pause } from '#shared/util/pause.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { Semaphore } from '#core/jobs/semaphore.ts'
import type { SiteHistory, SiteResult } from './checkSite.ts'
import { describeProblem } from './diagnoseSite.ts'
import { isRequested, type ListedSite } from './listSites.ts'
import type { CertificateHistory, CertifiedSite } from './lostCertificate.ts'
import { hasResponded, isWorking } from './probeSite.ts'
import { createIntervalTracker, type SiteInterval, type Verdict } from './siteIntervals.ts'

export const CHECK_INTERVAL_MS = 60_000
export const POLLS_PER_INTERVAL = 12
const CHECK_TIMEOUT_MS = 30_000
const CONCURRENT_CHECKS = 8
/**
 * After this long, a running check no longer counts toward `CONCURRENT_CHECKS`. Otherwise, many sites that
 * time out would block the queue and delay alerts by minutes.
 */
const MAX_SLOT_TIME_MS = 1000
/**
 * A site is reported as down after this many consecutive failures. The retries are spread over half a check
 * interval, which gives a task time to restart without raising an alert.
 */
export const FAILURES_TO_CONFIRM = 3
/** If two polls are further apart, the computer slept, the cluster was disconnected or the clock jumped. */
const MAX_POLL_GAP_MS = 30_000

export interface SiteMonitorDeps {
  readonly check: (
    site: ListedSite & CertifiedSite,
    history: SiteHistory,
    signal: AbortSignal,
  ) => Promise<SiteResult>
  /**
   * Tests whether Swarmdeck can reach the cluster. If the cluster is unreachable, a failed check does not
   * prove that a site is down.
   */
  readonly isReachable: (signal: AbortSignal) => Promise<boolean>
  readonly intervalMs: number
  /**
   * Stores the IP address at which each site last worked. A 404 from Traefik counts as a failure only for a site
   * that has worked before, so this information must survive a restart of Swarmdeck.
   */
  readonly workingAddresses: SiteStore<string>
  readonly certificates: SiteStore<CertificateHistory>
  readonly onInterval: (site: ListedSite, interval: SiteInterval) => void
}

/** Stores a value for each site's key. */
interface SiteStore<Value> {
  readonly read: () => Record<string, Value> | null
  readonly write: (values: Record<string, Value>) => void
}

type Outcome = Omit<MonitoredSite, 'url' | 'serviceId' | 'service' | 'stack' | 'proxyId'>

interface SiteRecord {
  site: ListedSite
  outcome: Outcome
  workingAddress: string | null
  certified: CertificateHistory | undefined
  /** The number of consecutive failed checks that have not been reported yet. */
  failures: number
  /** The time of the next check. Infinity while a check is running. */
  dueAt: number
  track: ReturnType<typeof createIntervalTracker>
}

const unchecked = (state: 'pending' | 'skipped', text: string, hint = ''): Outcome => ({
  state,
  text,
  hint,
  record: null,
  certificate: null,
  checkedAt: null,
})
const PENDING = unchecked('pending', 'Checking')

export class SiteMonitor {
  readonly #deps: SiteMonitorDeps
  readonly #slots = new Semaphore(CONCURRENT_CHECKS)
  #records = new Map<string, SiteRecord>()
  #polledAt = 0
  #savedAddresses: Record<string, string>
  #savedCertificates: Record<string, CertificateHistory>

  constructor(deps: SiteMonitorDeps) {
    this.#deps = deps
    this.#savedAddresses = deps.workingAddresses.read() ?? {}
    this.#savedCertificates = deps.certificates.read() ?? {}
  }

  /** Saves the sites' working addresses and certificate histories, if they have changed. Call after `poll`. */
  save(): void {
    const addresses: Record<string, string> = {}
    const certificates: Record<string, CertificateHistory> = {}
    for (const [key, { workingAddress, certified }] of this.#records) {
      if (workingAddress !== null) addresses[key] = workingAddress
      if (certified !== undefined) certificates[key] = certified
    }
    if (!isDeepStrictEqual(addresses, this.#savedAddresses)) this.#deps.workingAddresses.write(addresses)
    this.#savedAddresses = addresses
    if (!isDeepStrictEqual(certificates, this.#savedCertificates)) this.#deps.certificates.write(certificates)
    this.#savedCertificates = certificates
  }

  withCertificateHistory(site: ListedSite): ListedSite & CertifiedSite {
    return { ...site, certified: this.#records.get(site.key)?.certified ?? this.#savedCertificates[site.key] }
  }

  /**
   * Called when a deploy has broken the site. The next poll checks the site, and reports a failure without the
   * usual retries.
   */
  expectFailure({ key, certified }: ListedSite & CertifiedSite): void {
    const record = this.#records.get(key)
    if (record === undefined) return
    record.certified ??= certified
    record.failures = FAILURES_TO_CONFIRM - 1
    if (record.dueAt !== Infinity) record.dueAt = 0
  }

  /** False if checks show that the site is down or has never worked. A site without a result counts as up. */
  isExpectedUp({ key }: ListedSite): boolean {
    const record = this.#records.get(key)
    if (record === undefined || record.outcome.state === 'pending') return true
    return record.workingAddress !== null && record.outcome.state !== 'down'
  }

  describe(site: ListedSite): MonitoredSite {
    const { url, service, proxy } = site
    return {
      url,
      serviceId: service.id,
      service: service.name,
      stack: service.stack,
      proxyId: proxy?.id ?? null,
      ...this.#outcomeOf(site),
    }
  }

  #outcomeOf({ key, url, problem, skipped }: ListedSite): Outcome {
    if (skipped !== null) return unchecked('skipped', skipped)
    if (url !== '' || problem === undefined) return this.#records.get(key)?.outcome ?? PENDING
    const { status: _, ...details } = describeProblem(problem)
    return { ...details, state: 'down', checkedAt: null }
  }

  /** Checks the sites that are due, and forgets sites that are no longer listed. Calls may overlap. Never rejects. */
  async poll(sites: readonly ListedSite[], signal: AbortSignal, now = Date.now()): Promise<void> {
    const previous = this.#records
    this.#records = new Map()
    const hasGap = now < this.#polledAt || now - this.#polledAt > MAX_POLL_GAP_MS
    this.#polledAt = now
    const checks = sites.map(async (site) => {
      if (!isRequested(site)) return
      const record = previous.get(site.key) ?? {
        site,
        outcome: PENDING,
        workingAddress: this.#savedAddresses[site.key] ?? null,
        certified: this.#savedCertificates[site.key],
        failures: 0,
        dueAt: 0,
        track: createIntervalTracker(),
      }
      record.site = site
      this.#records.set(site.key, record)
      if (hasGap) record.track = createIntervalTracker()
      // A check is more than one interval away only if the clock was set back.
      if (record.dueAt === Infinity || (record.dueAt > now && record.dueAt <= now + this.#deps.intervalMs))
        return
      record.dueAt = Infinity
      // A check that outlasts a gap must not be joined with the checks after the gap.
      const { track } = record
      let verdict: Verdict = null
      const finished = new AbortController()
      try {
        const release = await this.#slots.acquire(signal)
        void pause(MAX_SLOT_TIME_MS, finished.signal).then(release)
        if (this.#records.get(site.key) === record)
          verdict = await this.#check(site, record, withTimeout(signal, CHECK_TIMEOUT_MS))
      } catch {
        markUnknown(record, 'Not checked', 'The connection to the cluster failed during the check.')
      } finally {
        finished.abort()
        for (const interval of track(now, verdict)) this.#deps.onInterval(site, interval)
        const isUnsettled = record.failures > 0 || site.service.health === 'starting'
        record.dueAt = now + this.#deps.intervalMs / (isUnsettled ? 4 : 1)
      }
    })
    await Promise.all(checks)
  }

  async #check(site: ListedSite, record: SiteRecord, signal: AbortSignal): Promise<Verdict> {
    const listKnownSites = () =>
      [...this.#records.values()].flatMap((each) => (each.workingAddress === null ? [] : [each.site]))
    const history = { workingAddress: record.workingAddress, listKnownSites }
    const target = this.withCertificateHistory(site)
    const { probe, check, workingAddress, certified, certificateLoss } = await this.#deps.check(
      target,
      history,
      signal,
    )
    record.certified = certified ?? record.certified
    record.workingAddress = workingAddress
    const { status, ...details } = check
    if (probe.kind === 'blocked') {
      record.outcome = unchecked('skipped', check.text, check.hint)
      record.failures = 0
      return null
    }
    // A service that is still starting is neither up nor down.
    if (status === 'warn' && check.cause === 'service') return markUnknown(record, check.text, check.hint)
    const isDown = status === 'bad'
    if (!hasResponded(probe)) {
      if (!isDown) return markUnknown(record, check.text, check.hint)
      if (!(await this.#deps.isReachable(signal)))
        return markUnknown(record, 'Not checked', 'Swarmdeck is offline or cannot reach the cluster.')
    }
    // If the cause of a failure changes, confirm the new cause before reporting it. For example, a proxy has no
    // routes for a moment after it restarts.
    const isReported = record.outcome.state === 'down' && record.outcome.cause === check.cause
    record.failures += 1
    const down = { cause: check.text, stack: site.service.stack }
    if (isDown && !isReported && record.failures < FAILURES_TO_CONFIRM)
      return { down, isUnconfirmed: record.outcome.state !== 'down' }
    record.failures = 0
    record.outcome = { ...details, state: isDown ? 'down' : 'up', checkedAt: new Date().toISOString() }
    if (isDown) return { down }
    // A route that has never worked, or a certificate that is being reissued, raises no alert, but is not uptime.
    return isWorking(probe) && certificateLoss === undefined ? {} : null
  }
}

/**
 * Records that a site could not be checked. A site that was confirmed as down stays down until a check
 * succeeds. Any other site is marked as pending.
 */
function markUnknown(record: SiteRecord, text: string, hint: string): Verdict {
  record.failures = 0
  if (record.outcome.state !== 'down') record.outcome = unchecked('pending', text, hint)
  return null
}
