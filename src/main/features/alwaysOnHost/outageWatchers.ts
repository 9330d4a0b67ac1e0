// Detects Swarmdeck outages. `HostWatch` checks whether the always-on host is reachable. `DowntimeWatch`
// checks at startup how long this Swarmdeck instance was not running.
import type { DatabaseSync } from 'node:sqlite'
import { z } from 'zod'
import type { AppErrorData } from '#shared/errors.ts'
import { asAppError } from '#shared/rpc/dispatch.ts'
import { pluralize } from '#core/actions/previewText.ts'
import { FAILED_LOGIN_DELAY_MS, isFailedLogin } from '#core/jobs/retryPolicy.ts'
import type { SelfCheck } from '../alerts/index.ts'
import { storedDocument } from '#core/store/database.ts'
import type { HostConnection } from './hostConnection.ts'

const CHECK_INTERVAL_MS = 30_000

interface HostStatus {
  readonly name: string
  readonly error: AppErrorData | null
}

/** A host that runs another version is not down. */
export const isReachable = ({ error }: HostStatus): boolean =>
  error === null || error.code === 'host.otherVersion'

export class HostWatch {
  readonly #connection: Pick<HostConnection, 'use' | 'chosen'>
  #status: HostStatus | null = null
  #checkedAt = -Infinity
  #pending: object | null = null

  constructor(connection: Pick<HostConnection, 'use' | 'chosen'>) {
    this.#connection = connection
  }

  /**
   * Returns the result of the last check. Returns null if no always-on host is configured, or if it has not
   * been checked since Swarmdeck started or the computer woke up.
   */
  status(): HostStatus | null {
    return this.#status?.name === this.#connection.chosen()?.name ? this.#status : null
  }

  /** Discards the last result and any check in progress. */
  reset(): void {
    this.#status = null
    this.#pending = null
    this.#checkedAt = -Infinity
  }

  /**
   * Discards the last check result after the computer wakes from sleep. An authentication failure is kept, so
   * that the login is not retried too soon.
   */
  wake(): void {
    if (!this.#isLoginRefused()) this.reset()
  }

  /** Returns false if no check was due, or if `reset` was called during the check. */
  async checkIfDue(now: number): Promise<boolean> {
    const delayMs = this.#isLoginRefused() ? FAILED_LOGIN_DELAY_MS : CHECK_INTERVAL_MS
    if (this.#pending !== null || Math.abs(now - this.#checkedAt) < delayMs) return false
    this.#checkedAt = now
    const name = this.#connection.chosen()?.name
    if (name === undefined) return true
    const pending = (this.#pending = {})
    const error = await this.#connection
      .use(async () => null)
      .catch((thrown: unknown) => asAppError(thrown, name).toData())
    if (this.#pending !== pending) return false
    this.#pending = null
    this.#status = { name, error }
    return true
  }

  check(): SelfCheck {
    if (this.#connection.chosen() === null) return 'removed'
    const status = this.status()
    if (status === null) return 'unknown'
    const { name, error } = status
    if (error === null || isReachable(status)) return 'ok'
    return {
      severity: 'critical',
      text: `The always-on host ${name} is unreachable`,
      because: `${error.message} Its rules, backups and alerts may have stopped.`,
      remedy: error.hint,
    }
  }

  #isLoginRefused(): boolean {
    const error = this.#status?.error ?? null
    return error !== null && (isFailedLogin(error) || error.code === 'host.rootNeeded')
  }
}

const RECORD_INTERVAL_MS = 15_000
/** Shorter downtime, such as a restart or an upgrade, does not raise an alert. */
const MIN_DOWNTIME_MS = 2 * 60_000
/** The downtime alert stays active for this long, so that a failed notification can still be retried. */
const DOWNTIME_ALERT_DURATION_MS = 10 * 60_000

const uptime = z.object({
  at: z.number(),
  /** False if Swarmdeck was stopped on purpose. */
  shouldRun: z.boolean(),
  lastOutage: z.object({ from: z.number(), to: z.number() }).nullable(),
})

/**
 * Saves a timestamp at regular intervals, so that the next start can calculate how long Swarmdeck was down.
 * Only the process that runs the automation rules should use this class.
 */
export class DowntimeWatch {
  readonly #document
  readonly #isServer: boolean
  readonly #startedAt: number
  #recordedAt: number | null = null

  /** Downtime is reported only if `isServer` is true, because closing the desktop app is normal. */
  constructor(database: DatabaseSync, isServer: boolean, startedAt: number) {
    this.#document = storedDocument(database, 'uptime', uptime)
    this.#isServer = isServer
    this.#startedAt = startedAt
  }

  recordIfDue(now: number): void {
    if (this.#recordedAt !== null && Math.abs(now - this.#recordedAt) < RECORD_INTERVAL_MS) return
    const previous = this.#document.read()
    const wasDown =
      this.#recordedAt === null &&
      previous?.shouldRun === true &&
      this.#isServer &&
      this.#startedAt - previous.at >= MIN_DOWNTIME_MS
    const lastOutage = wasDown ? { from: previous.at, to: this.#startedAt } : (previous?.lastOutage ?? null)
    this.#document.write({ at: now, shouldRun: this.#isServer, lastOutage })
    this.#recordedAt = now
  }

  recordIntendedStop(): void {
    const current = this.#document.read()
    if (current !== null) this.#document.write({ ...current, shouldRun: false })
  }

  check(hostname: string, now: number): SelfCheck {
    const outage = this.#document.read()?.lastOutage ?? null
    // The alert fires after Swarmdeck is back, so it needs no "Resolved".
    if (outage === null || Math.abs(now - outage.to) > DOWNTIME_ALERT_DURATION_MS) return 'removed'
    const minutes = Math.round((outage.to - outage.from) / 60_000)
    const duration =
      minutes < 120 ? pluralize(minutes, 'minute') : pluralize(Math.round(minutes / 60), 'hour')
    return {
      subject: String(outage.to),
      severity: 'degraded',
      text: `Swarmdeck on ${hostname} was down for ${duration}`,
      because: 'It ran no rules and sent no alerts during that time.',
      remedy: 'Swarmdeck is running again. See the Automation page for late and missed runs.',
    }
  }
}
