// Caches a host's Docker connection, pings it before each use and reconnects if the ping fails.
import { setTimeout as pause } from 'node:timers/promises'
import type { AppError } from '../../../shared/errors.ts'
import type { Engine } from '../docker/engine.ts'
import type { EngineLink } from '../docker/engineLink.ts'
import { Opening } from './opening.ts'

const patienceMs = 4000
const lookEveryMs = 1000

export class StandingEngine {
  readonly #opening: Opening<EngineLink>
  /** Connections that accept no new work but are still used by terminals, builds or pulls. */
  readonly #left = new Set<EngineLink>()

  constructor(open: (signal: AbortSignal) => Promise<EngineLink>) {
    this.#opening = new Opening(open, (link) => link.close())
  }

  get inUse(): boolean {
    return this.#links().some((link) => link.inUse())
  }

  /** @throws AppError docker.*, or the signal's reason */
  async get(signal: AbortSignal): Promise<Engine> {
    const known = this.#opening.current
    if (known) {
      if (await answersStill(known, signal)) return known.engine
      void this.#leave(known)
    }
    return (await this.#opening.get(signal)).engine
  }

  /** Stops handing out the current connection. Resolves once it is idle and has been closed. */
  async leave(): Promise<void> {
    const { current } = this.#opening
    if (current) await this.#leave(current)
  }

  /** See EngineLink.setSilent. Pending reads fail, terminals are notified and other requests keep waiting. */
  setSilent(isSilent: boolean): void {
    for (const link of this.#links()) link.setSilent(isSilent)
  }

  /** Terminals stay open. */
  endRequests(reason: AppError): void {
    for (const link of this.#links()) link.endRequests(reason)
  }

  close(reason: AppError): void {
    this.#opening.close(reason)?.close(true)
    for (const link of this.#left) link.close(true)
    this.#left.clear()
  }

  #links(): EngineLink[] {
    const { current } = this.#opening
    return current ? [current, ...this.#left] : [...this.#left]
  }

  async #leave(link: EngineLink): Promise<void> {
    this.#opening.lost(link)
    if (this.#left.has(link)) return
    this.#left.add(link)
    while (this.#left.has(link) && link.inUse()) await pause(lookEveryMs, null, { ref: false })
    if (this.#left.delete(link)) link.close(true)
  }
}

/**
 * A ping that times out still counts as a success if other data arrived, for example during a large download.
 * Throws the signal's reason if the caller aborts.
 */
async function answersStill(link: EngineLink, signal: AbortSignal): Promise<boolean> {
  const heard = link.bytesRead()
  const limit = AbortSignal.timeout(patienceMs)
  try {
    await link.ping(AbortSignal.any([signal, limit]))
    return true
  } catch {
    signal.throwIfAborted()
    return limit.aborted && link.inUse() && link.bytesRead() > heard
  }
}
