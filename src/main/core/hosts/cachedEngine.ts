// Caches a host's Docker connection, pings it before each use and reconnects if the ping fails.
import { setTimeout as pause } from 'node:timers/promises'
import type { AppError } from '../../../shared/errors.ts'
import type { Engine } from '../docker/engine.ts'
import type { EngineLink } from '../docker/engineTransport.ts'
import { SharedResource } from './sharedResource.ts'

const PING_TIMEOUT_MS = 4000
const POLL_INTERVAL_MS = 1000

export class CachedEngine {
  readonly #connection: SharedResource<EngineLink>
  /** Connections that accept no new work but are still used by terminals, builds or pulls. */
  readonly #draining = new Set<EngineLink>()

  constructor(open: (signal: AbortSignal) => Promise<EngineLink>) {
    this.#connection = new SharedResource(open, (link) => link.close())
  }

  get inUse(): boolean {
    return this.#links().some((link) => link.inUse())
  }

  /** @throws AppError docker.*, or the signal's reason */
  async get(signal: AbortSignal): Promise<Engine> {
    const cached = this.#connection.current
    if (cached) {
      if (await isResponding(cached, signal)) return cached.engine
      void this.#drain(cached)
    }
    return (await this.#connection.get(signal)).engine
  }

  /** Stops handing out the current connection. Resolves once it is idle and has been closed. */
  async drain(): Promise<void> {
    const { current } = this.#connection
    if (current) await this.#drain(current)
  }

  /**
   * Marks the host as unresponsive. Read requests fail, other requests wait, and terminals are notified. See
   * `EngineLink.setSilent`.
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
 * A ping that times out still counts as a success if other data arrived, for example during a large download.
 * Throws the signal's reason if the caller aborts.
 */
async function isResponding(link: EngineLink, signal: AbortSignal): Promise<boolean> {
  const bytesBefore = link.bytesRead()
  const limit = AbortSignal.timeout(PING_TIMEOUT_MS)
  try {
    await link.ping(AbortSignal.any([signal, limit]))
    return true
  } catch {
    signal.throwIfAborted()
    return limit.aborted && link.inUse() && link.bytesRead() > bytesBefore
  }
}
