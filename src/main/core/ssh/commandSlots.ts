// Counts the commands and terminals on one SSH connection, and learns sshd's MaxSessions from a refusal.
import type { Channel } from './hopClient.ts'

export class CommandSlots {
  /** Each function closes one idle command, and returns false if it has none. */
  readonly idleClosers = new Set<() => boolean>()
  #limit: number
  #starting = 0
  #running = 0
  #maxRunning = 0

  constructor(limit: number) {
    this.#limit = limit
  }

  get limit(): number {
    return this.#limit
  }

  get isFull(): boolean {
    return this.#starting + this.#running >= this.#limit
  }

  get hasStartedAny(): boolean {
    return this.#maxRunning > 0
  }

  closeIdleCommand(): boolean {
    return [...this.idleClosers].some((close) => close())
  }

  /** Returns null if the server refuses the session. */
  async start<T extends Channel>(open: () => Promise<T>): Promise<T | null> {
    this.#starting += 1
    try {
      const channel = await open()
      this.#running += 1
      this.#maxRunning = Math.max(this.#maxRunning, this.#running)
      this.#limit = Math.max(this.#limit, this.#running)
      channel.once('close', () => (this.#running -= 1))
      return channel
    } catch (error) {
      // SSH_OPEN_CONNECT_FAILED (RFC 4254, 5.1)
      if (!(error instanceof Error && 'reason' in error && error.reason === 2)) throw error
      // sshd counts a closed session a little longer, so the current count may be below its limit.
      if (this.#maxRunning > 0) this.#limit = this.#maxRunning
      return null
    } finally {
      this.#starting -= 1
    }
  }
}
