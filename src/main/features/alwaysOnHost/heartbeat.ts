// Pings an external monitoring service every minute. If the pings stop, that service can warn the user that
// Swarmdeck is no longer running its rules. The ping URL is a secret.
import { randomUUID } from 'node:crypto'
import { z } from 'zod'
import type { Caller, Handlers } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import { heartbeat, type Heartbeat } from '#shared/state/alwaysOn.ts'
import { splitCredentials, type SelfCheck } from '../alerts/index.ts'
import type { Core } from '#core/core.ts'
import { storedDocument } from '#core/store/database.ts'
import { owners } from '#core/store/secrets.ts'
import { addAuditEntry } from '#core/store/addAuditEntry.ts'

const INTERVAL_MS = 60_000
const TIMEOUT_MS = 10_000
/**
 * Each saved URL gets a new ID. Another process that shares the data folder uses the ID to detect that its
 * copy of the URL is outdated.
 */
const storedHeartbeat = heartbeat.extend({ id: z.string() })

export class Heartbeats {
  readonly #core: Pick<Core, 'deps' | 'store' | 'work'>
  readonly #document
  #lastPing = { id: '', at: 0 }

  constructor(core: Pick<Core, 'deps' | 'store' | 'work'>) {
    this.#core = core
    this.#document = storedDocument(core.store.database, 'heartbeat', storedHeartbeat)
  }

  url(): string | null {
    const current = this.#document.read()
    return current && this.#core.store.secrets.get(owners.heartbeat(current.id))
  }

  remove(): void {
    this.#document.write(null)
    this.#core.store.secrets.forgetByPrefix(owners.heartbeat(''))
  }

  /** Call this every few seconds. Only the process that runs the automation rules should call it. */
  async sendIfDue(now: number): Promise<void> {
    const id = this.#document.read()?.id
    if (
      id === undefined ||
      (id === this.#lastPing.id && Math.abs(now - this.#lastPing.at) < INTERVAL_MS - 1_000)
    )
      return
    this.#lastPing = { id, at: now }
    await this.#send(id)
  }

  check(): SelfCheck {
    const current = this.#document.read()
    if (current === null) return 'removed'
    if (current.last === null) return 'unknown'
    if (current.last.error === null) return 'ok'
    return {
      severity: 'degraded',
      text: `The heartbeat to ${current.host} is failing`,
      because: current.last.error,
      remedy: 'Check the URL in Settings ▸ Heartbeat, and send a test.',
    }
  }

  handlers(): Handlers['heartbeat'] {
    const { secrets, audit } = this.#core.store
    const record = (caller: Caller, what: string, target: string, text: string): void =>
      void addAuditEntry(audit, caller, null, { what, target, text })
    return {
      get: async () => heartbeat.nullable().parse(this.#document.read()),
      set: async ({ url }, { caller }) => {
        const id = randomUUID()
        await secrets.save(owners.heartbeat(id), 0, url)
        const previous = this.#document.read()
        const next = { host: new URL(url).host, last: null, failures: 0 }
        this.#document.write({ ...next, id })
        if (previous !== null) secrets.forgetAll(owners.heartbeat(previous.id))
        record(caller, 'heartbeat.set', next.host, 'heartbeat set')
        return next
      },
      remove: async (_, { caller }) => {
        const previous = this.#document.read()
        this.remove()
        if (previous !== null) record(caller, 'heartbeat.remove', previous.host, 'heartbeat removed')
      },
      test: async () => {
        const id = this.#document.read()?.id
        const result = id === undefined ? null : await this.#send(id)
        if (result === null)
          throw new AppError('engine.notFound', 'No heartbeat URL is set.', {
            hint: 'Set the heartbeat URL first.',
          })
        if (result.last?.error)
          throw new AppError('alert.undelivered', result.last.error, {
            hint: 'Check that the URL is correct and reachable.',
          })
        return result
      },
    }
  }

  /**
   * Sends a ping and saves the result. Returns null if the heartbeat URL was removed or replaced in the
   * meantime.
   */
  async #send(id: string): Promise<Heartbeat | null> {
    const { deps, store, work } = this.#core
    const url = store.secrets.get(owners.heartbeat(id))
    const error =
      url === null
        ? 'The heartbeat URL is missing. Enter it again in the Swarmdeck instance that runs your rules.'
        : await ping(url, deps.fetch ?? fetch, work.signal)
    const current = work.signal.aborted ? null : this.#document.read()
    if (current?.id !== id) return null
    if (error !== null && current.failures === 0) deps.log('warn', 'The heartbeat failed', { error })
    const result = {
      host: current.host,
      last: { at: new Date().toISOString(), error },
      failures: error === null ? 0 : current.failures + 1,
    }
    this.#document.write({ ...result, id })
    return result
  }
}

const networkError = z.object({ cause: z.object({ code: z.string() }) })

/**
 * Returns the failure reason, or null on success. The reason omits the response body and the original error
 * message, because they may contain the secret URL.
 */
async function ping(address: string, fetchUrl: typeof fetch, signal: AbortSignal): Promise<string | null> {
  const { url, host, headers } = splitCredentials(address)
  const timeout = new AbortController()
  const timer = setTimeout(() => timeout.abort(), TIMEOUT_MS)
  try {
    // Do not follow redirects: they usually lead to a login page, which would look like success.
    const response = await fetchUrl(url, {
      headers,
      redirect: 'manual',
      signal: AbortSignal.any([signal, timeout.signal]),
    })
    if (!response.ok) return `${host} responded with status ${response.status}.`
    // Check the body too, because Healthchecks.io returns status 200 even for "not found" and "rate limited".
    const start = Buffer.from((await response.body?.getReader().read())?.value ?? []).toString('utf8', 0, 32)
    if (start.startsWith('OK (not found)')) return `${host} does not recognize this heartbeat URL.`
    return start.startsWith('OK (rate limited)') ? `${host} ignored the request: too many requests.` : null
  } catch (error) {
    if (timeout.signal.aborted) return `${host} did not respond within ${TIMEOUT_MS / 1000} s.`
    const code = networkError.safeParse(error).data?.cause.code
    if (code === 'ENOTFOUND') return `${host} was not found in DNS.`
    if (/CERT|SIGNATURE/.test(code ?? '')) return `${host} has a certificate that is expired or not trusted.`
    return `${host} is unreachable.`
  } finally {
    clearTimeout(timer)
    // Abort the request to discard the unread response body.
    timeout.abort()
  }
}
