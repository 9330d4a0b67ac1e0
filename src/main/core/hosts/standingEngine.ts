// The engine of one machine: found once, asked whether it is still there before each use, and found anew where it is not.
import { setTimeout as pause } from 'node:timers/promises'
import type { AppError } from '../../../shared/errors.ts'
import type { Engine } from '../docker/engine.ts'
import type { EngineLink } from '../docker/engineLink.ts'
import { Opening } from './opening.ts'

const patienceMs = 4000
const lookEveryMs = 1000

export class StandingEngine {
  readonly #opening: Opening<EngineLink>
  /** Given to nobody any more, but terminals, builds or pulls still run over them. */
  readonly #left = new Set<EngineLink>()

  constructor(open: (signal: AbortSignal) => Promise<EngineLink>) {
    this.#opening = new Opening(open, (link) => link.close())
  }

  get inUse(): boolean {
    return this.#links().some((link) => link.inUse())
  }

  /** The engine as it answers now. @throws AppError docker.*, or the signal's reason */
  async get(signal: AbortSignal): Promise<Engine> {
    const known = this.#opening.current
    if (known) {
      if (await answersStill(known, signal)) return known.engine
      void this.#leave(known)
    }
    return (await this.#opening.get(signal)).engine
  }

  /** Gives it to nobody any more: it closes once nothing runs over it. Resolves then. */
  async leave(): Promise<void> {
    const { current } = this.#opening
    if (current) await this.#leave(current)
  }

  /** Whether nothing is heard from the machine. Questions end then, terminals are told, and all else waits. */
  setSilent(isSilent: boolean): void {
    for (const link of this.#links()) link.setSilent(isSilent)
  }

  /** Ends all requests; terminals stay. */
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
 * One ping; where its answer is late but something else arrives, as behind a big download, the engine counts as there.
 * A caller who gives up meanwhile gets the signal's reason thrown.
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
