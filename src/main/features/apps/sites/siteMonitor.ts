// Checks the websites of one cluster periodically, and confirms each failure before reporting it.
import type { MonitoredSite } from '../../../../shared/model/site.ts'
import { Semaphore } from '../../../core/jobs/semaphore.ts'
import type { SiteHistory, SiteResult } from './checkSite.ts'
import type { ListedSite } from './listSites.ts'
import { isWorking } from './probeSite.ts'

export const CHECK_INTERVAL_MS = 60_000
const CHECK_TIMEOUT_MS = 30_000
const CONCURRENT_CHECKS = 8
/** These checks are spread over half an interval, so that a restarting task raises no alert. */
const FAILURES_TO_CONFIRM = 3

export interface SiteMonitorDeps {
  readonly check: (site: ListedSite, history: SiteHistory, signal: AbortSignal) => Promise<SiteResult>
  /** Whether Swarmdeck can reach the cluster right now. If it cannot, a failed check says nothing about a site. */
  readonly isReachable: (signal: AbortSignal) => Promise<boolean>
  readonly intervalMs: number
}

type Outcome = Omit<MonitoredSite, 'url' | 'serviceId' | 'service' | 'stack' | 'proxyId'>

interface SiteRecord {
  outcome: Outcome
  workingAddress: string | null
  /** Consecutive failures that `outcome` does not report yet. */
  failures: number
  /** Infinity while a check is running. */
  dueAt: number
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

  constructor(deps: SiteMonitorDeps) {
    this.#deps = deps
  }

  describe({ key, url, service, proxy, skipped }: ListedSite): MonitoredSite {
    return {
      url,
      serviceId: service.id,
      service: service.name,
      stack: service.stack,
      proxyId: proxy?.id ?? null,
      ...(skipped === null ? (this.#records.get(key)?.outcome ?? PENDING) : unchecked('skipped', skipped)),
    }
  }

  /** Checks the sites that are due, and forgets sites that are no longer listed. Calls may overlap. Never rejects. */
  async poll(sites: readonly ListedSite[], signal: AbortSignal, now = Date.now()): Promise<void> {
    const previous = this.#records
    this.#records = new Map()
    const checks = sites.map(async (site) => {
      if (site.skipped !== null) return
      const record = previous.get(site.key) ?? {
        outcome: PENDING,
        workingAddress: null,
        failures: 0,
        dueAt: 0,
      }
      this.#records.set(site.key, record)
      if (record.dueAt > now) return
      record.dueAt = Infinity
      let release: (() => void) | undefined
      try {
        release = await this.#slots.acquire(signal)
        if (this.#records.get(site.key) === record)
          await this.#check(site, record, AbortSignal.any([signal, AbortSignal.timeout(CHECK_TIMEOUT_MS)]))
      } catch {
        markUnknown(record, 'Not checked', 'The connection to the cluster failed during the check.')
      } finally {
        release?.()
        record.dueAt = now + this.#deps.intervalMs / (record.failures > 0 ? 4 : 1)
      }
    })
    await Promise.all(checks)
  }

  async #check(site: ListedSite, record: SiteRecord, signal: AbortSignal): Promise<void> {
    const { probe, check } = await this.#deps.check(site, record, signal)
    const { status, ...details } = check
    if (probe.kind === 'blocked') {
      record.outcome = unchecked('skipped', check.text, check.hint)
      record.failures = 0
      return
    }
    const isDown = status === 'bad'
    if (probe.kind !== 'answer') {
      if (!isDown) return markUnknown(record, check.text, check.hint)
      if (!(await this.#deps.isReachable(signal)))
        return markUnknown(record, 'Not checked', 'Swarmdeck is offline or cannot reach the cluster.')
    } else if (isWorking(probe)) record.workingAddress = probe.address
    // A new cause also needs confirmation: a proxy that has just restarted briefly has no routes.
    const isReported = record.outcome.state === 'down' && record.outcome.cause === check.cause
    record.failures += 1
    if (isDown && !isReported && record.failures < FAILURES_TO_CONFIRM) return
    record.failures = 0
    record.outcome = { ...details, state: isDown ? 'down' : 'up', checkedAt: new Date().toISOString() }
  }
}

/** A confirmed failure stays until the site is seen to work, but a site that cannot be checked is not shown as up. */
function markUnknown(record: SiteRecord, text: string, hint: string): void {
  record.failures = 0
  if (record.outcome.state !== 'down') record.outcome = unchecked('pending', text, hint)
}
