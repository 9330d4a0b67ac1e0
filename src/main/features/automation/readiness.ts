// Tracks how long rules have been able to run. Time spent asleep, stopped or disconnected must not count toward
// the delay of an alert or a retry.
import type { AutomationDeps } from './deps.ts'

export class Readiness {
  readonly #deps: AutomationDeps
  readonly #unreadyAt = new Map<string, number>()
  #settledAt = Date.now()

  constructor(deps: AutomationDeps) {
    this.#deps = deps
  }

  /** Call this every few seconds. */
  observe(connectionId: string): void {
    const now = Date.now()
    if (this.#deps.isSettling()) this.#settledAt = now
    if (this.#settledAt === now || !this.#deps.isConnected(connectionId))
      this.#unreadyAt.set(connectionId, now)
  }

  /** The time since Swarmdeck started, or settled after a wake. */
  awakeMs(): number {
    return Date.now() - this.#settledAt
  }

  /** How long Swarmdeck has been both awake and connected to the cluster. */
  readyMs(connectionId: string): number {
    this.observe(connectionId)
    return Date.now() - (this.#unreadyAt.get(connectionId) ?? this.#settledAt)
  }
}
