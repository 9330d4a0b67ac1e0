// Starts commands within sshd's MaxSessions limit. If a connection is full, a command first takes the place of
// an idle one or waits briefly, and then uses another connection.
import { AppError } from '#shared/errors.ts'
import { pause } from '#shared/util/pause.ts'
import { SESSION_RELEASE_MS } from './commandSlots.ts'
import type { Channel, HopClient } from './hopClient.ts'
import type { LostLogins } from './lostLogins.ts'
import type { SshSession } from './sshSession.ts'

const MAX_CONNECTIONS = 4
const DEFAULT_MAX_SESSIONS = 10
/** The other sessions are for pings, events, metrics, logs, scripts and requests. */
const TERMINAL_SHARE = 1 / 4
const POLL_INTERVAL_MS = 50
/** Gives a closed command time to exit before another is closed. */
const CLOSE_IDLE_INTERVAL_MS = 500
const ADD_CONNECTION_AFTER_MS = 1500
/** Longer than a wait for the connection budget. */
const QUEUE_TIMEOUT_MS = 40_000

type OpenSession = (canReuse: (session: SshSession) => boolean) => Promise<SshSession>

export class SessionGroup {
  /** Each function closes one idle command, and returns false if it has none. */
  readonly idleClosers = new Set<() => boolean>()
  readonly #name: string
  readonly #open: OpenSession | null
  #sessions: SshSession[] = []
  #lostLogins: LostLogins | null = null
  #nextAddAt = 0
  #isReleased = false

  constructor(first: SshSession, name: string, open: OpenSession) {
    this.#name = name
    this.#open = first.interaction === 'prompt' ? null : open
    this.#add(first)
  }

  /** The number of sessions that container terminals may hold. */
  get maxTerminals(): number {
    const perConnection = Math.min(DEFAULT_MAX_SESSIONS, ...this.#sessions.map(({ slots }) => slots.limit))
    const connections = this.#open === null ? 1 : MAX_CONNECTIONS
    return Math.max(1, Math.floor(perConnection * connections * TERMINAL_SHARE))
  }

  /** Also applies to connections that are added later. */
  trackLogins(lostLogins: LostLogins): void {
    this.#lostLogins = lostLogins
    for (const session of this.#sessions) void lostLogins.track(session)
  }

  pollCongestion(): number {
    return this.#sessions.reduce((sum, session) => sum + session.pollCongestion(), 0)
  }

  /** @throws AppError `link.lost` with `details.maxSessions` if no session becomes free */
  async start<T extends Channel>(open: (client: HopClient) => Promise<T>, signal: AbortSignal): Promise<T> {
    const startedAt = performance.now()
    let closedIdleAt = -Infinity
    for (;;) {
      signal.throwIfAborted()
      this.#sessions = this.#sessions.filter(({ isClosed }) => !isClosed)
      if (this.#sessions.length === 0) throw new AppError('link.lost', 'The SSH connection was closed.')
      const free = this.#sessions.find(({ slots }) => !slots.isFull)
      const channel = await free?.slots.start(() => open(free.client))
      if (channel) return channel
      const now = performance.now()
      const refusesAll = this.#sessions.every(({ slots }) => !slots.hasStartedAny)
      if (now - startedAt > (refusesAll ? SESSION_RELEASE_MS : QUEUE_TIMEOUT_MS))
        throw this.#createFullError()
      if (
        now - closedIdleAt > CLOSE_IDLE_INTERVAL_MS &&
        this.#sessions.some(({ slots }) => slots.closeIdleCommand())
      )
        closedIdleAt = now
      if (!free && now - startedAt > ADD_CONNECTION_AFTER_MS) void this.#addConnection()
      await pause(POLL_INTERVAL_MS, signal)
    }
  }

  release(hasFailed: boolean): void {
    this.#isReleased = true
    for (const session of this.#sessions.splice(0)) {
      session.slots.idleClosers.delete(this.#closeIdle)
      session.release(hasFailed)
    }
  }

  readonly #closeIdle = (): boolean => [...this.idleClosers].some((close) => close())

  #add(session: SshSession): void {
    if (this.#isReleased) return session.release()
    session.slots.idleClosers.add(this.#closeIdle)
    this.#sessions.push(session)
    void this.#lostLogins?.track(session)
  }

  async #addConnection(): Promise<void> {
    if (!this.#open || this.#sessions.length >= MAX_CONNECTIONS || performance.now() < this.#nextAddAt) return
    this.#nextAddAt = Infinity
    try {
      this.#add(await this.#open((session) => !this.#sessions.includes(session)))
      this.#nextAddAt = performance.now() + ADD_CONNECTION_AFTER_MS
    } catch {
      // The commands keep waiting for the existing connections.
      this.#nextAddAt = performance.now() + QUEUE_TIMEOUT_MS
    }
  }

  #createFullError(): AppError {
    return new AppError(
      'link.lost',
      `Could not start a command on ${this.#name}: the SSH server does not allow more sessions.`,
      {
        hint: 'Close a terminal or log view, or raise MaxSessions in the server’s sshd_config.',
        details: { maxSessions: true },
      },
    )
  }
}

export const isSessionLimitError = (error: unknown): boolean =>
  error instanceof AppError && error.details?.['maxSessions'] === true
