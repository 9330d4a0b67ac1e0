// Caches a host's Docker connection, pings it before a use that follows a pause, and reconnects if the ping fails.
import { setTimeout as pause } from 'node:timers/promises'
import type { AppError } from '#shared/errors.ts'
import type { Engine } from '../docker/engine.ts'
import type { EngineLink } from '../docker/transport/engineTransport.ts'
import { LazyResource } from './lazyResource.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'

const PING_TIMEOUT_MS = 4000
const POLL_INTERVAL_MS = 1000

export class CachedEngine {
  readonly #connection: LazyResource<EngineLink>
  /**
   * Connections that accept no new requests, but stay open because terminals, builds or pulls still use them.
   */
  readonly #draining = new Set<EngineLink>()

  constructor(open: (signal: AbortSignal) => Promise<EngineLink>) {
    this.#connection = new LazyResource(open, (link) => link.close())
  }

  get inUse(): boolean {
    return this.#links().some((link) => link.inUse())
  }

  /** Throws AppError `docker.*` if Docker cannot be reached, or the abort reason if `signal` aborts. */
  async get(signal: AbortSignal): Promise<Engine> {
    const cached = this.#connection.current
    if (cached) {
      if (cached.isAlive() || (await isResponding(cached, signal))) return cached.engine
      void this.#drain(cached)
    }
    return (await this.#connection.get(signal)).engine
  }

  /**
   * Stops giving the current connection to new callers. Resolves once that connection has become idle and has
   * been closed.
   */
  async drain(): Promise<void> {
    const { current } = this.#connection
    if (current) await this.#drain(current)
  }

  /**
   * Marks the host as unresponsive (true) or as recovered (false). When the host becomes unresponsive, pending
   * read requests fail, other requests keep waiting, and terminals are notified.
   */
  setSilent(isSilent: boolean): void {
    for (const link of this.#links()) link.setSilent(isSilent)
  }

  /** Fails all active requests but leaves terminals open. */
  endRequests(reason: AppError): void {
    for (const link of this.#links()) link.endRequests(reason)
  }

  close(reason: AppError): void {
    this.#connection.close(reason)?.close(true)
    for (const link of this.#draining) link.close(true)
    this.#draining.clear()
  }

  #links(): EngineLink[] {
    const { current } = this.#connection
    return current ? [current, ...this.#draining] : [...this.#draining]
  }

  async #drain(link: EngineLink): Promise<void> {
    this.#connection.invalidate(link)
    if (this.#draining.has(link)) return
    this.#draining.add(link)
    while (this.#draining.has(link) && link.inUse()) await pause(POLL_INTERVAL_MS, null, { ref: false })
    if (this.#draining.delete(link)) link.close(true)
  }
}

/**
 * Pings Docker. A large download can delay the ping, so a timeout is ignored if other data arrived meanwhile.
 * Throws the signal's reason if the caller aborts.
 */
async function isResponding(link: EngineLink, signal: AbortSignal): Promise<boolean> {
  const bytesBefore = link.bytesRead()
  const timeoutSignal = withTimeout(signal, PING_TIMEOUT_MS)
  try {
    await link.ping(timeoutSignal)
    return true
  } catch {
    signal.throwIfAborted()
    return timeoutSignal.aborted && link.inUse() && link.bytesRead() > bytesBefore
  }
}
