// Counts the commands and terminals on one SSH connection, and learns sshd's MaxSessions from a refusal.
import type { Channel } from './hopClient.ts'

/** How long sshd may keep counting a closed session. */
export const SESSION_RELEASE_MS = 2000

export class CommandSlots {
  /** Each function closes one idle command, and returns false if it has none. */
  readonly idleClosers = new Set<() => boolean>()
  #limit: number
  #starting = 0
  #running = 0
  #maxRunning = 0
  #lastClosedAt = -Infinity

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
      channel.once('close', () => {
        this.#running -= 1
        this.#lastClosedAt = performance.now()
      })
      return channel
    } catch (error) {
      // SSH_OPEN_CONNECT_FAILED (RFC 4254, 5.1)
      if (!(error instanceof Error && 'reason' in error && error.reason === 2)) throw error
      // sshd also counts sessions that are starting or have just closed, so the current count may be below its
      // limit. A wrong limit of one would last as long as the connection, and allow only one terminal.
      const isExact = this.#starting === 1 && performance.now() - this.#lastClosedAt > SESSION_RELEASE_MS
      if (this.#maxRunning > 0) this.#limit = Math.max(this.#maxRunning, isExact ? 1 : 2)
      return null
    } finally {
      this.#starting -= 1
    }
  }
}
