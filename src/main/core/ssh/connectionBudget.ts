// Limits the new connections to one SSH address, so that a firewall's rate limit never blocks this computer.
//
// `ufw limit` rejects the sixth connection in 30 s. It counts a rejected attempt twice, so even slow retries
// keep a block alive. If a firewall drops the attempt instead, each retransmitted SYN counts.
import { AppError } from '#shared/errors.ts'
import { pause } from '#shared/util/pause.ts'
import type { Attempt } from '../dockerEndpoints/transportDeps.ts'
import { Semaphore } from '../jobs/semaphore.ts'

/** Leaves one connection for the user's own ssh. */
const MAX_CONNECTIONS = 4
const WINDOW_MS = 31_000
/** Retries are spread over the window, so that a rebooted server is found within seconds. */
const FIRST_RETRY_MS = 4000
const RETRY_MS = 8000
const PAUSE_MS = 35_000
const REFUSALS_BEFORE_PAUSE = 4
/** Higher, because a server that does not respond is usually rebooting. */
const FAILURES_BEFORE_PAUSE = 8

/** Uses the wall clock, which keeps running during sleep. A time in the future means that the clock was set. */
function remainingMs(since: number, durationMs: number): number {
  const elapsedMs = Date.now() - since
  return elapsedMs < -durationMs ? 0 : Math.max(0, durationMs - elapsedMs)
}

export class ConnectionBudget {
  readonly #name: string
  readonly #lock = new Semaphore(1)
  #openedAt: number[] = []
  /** Consecutive failures. */
  #failures: Array<{ readonly at: number; readonly error: AppError }> = []
  /** Delays the next connection. During a pause, callers get `error` instead of waiting. */
  #hold: { readonly since: number; readonly ms: number; readonly error?: AppError } | null = null
  #wake = new AbortController()

  constructor(name: string) {
    this.#name = name
  }

  /** The time until the next connection may start. */
  get delayMs(): number {
    const oldest = this.#openedAt.at(-MAX_CONNECTIONS)
    return Math.max(
      oldest === undefined ? 0 : remainingMs(oldest, WINDOW_MS),
      this.#hold ? remainingMs(this.#hold.since, this.#hold.ms) : 0,
    )
  }

  /** Ends a pause or retry delay. The limit of four connections still applies. */
  retryNow(): void {
    this.#hold = null
    this.#wake.abort()
    this.#wake = new AbortController()
  }

  /** For a server that accepts connections but is not ready for logins. */
  delayNext(): void {
    this.#hold ??= { since: Date.now(), ms: FIRST_RETRY_MS }
  }

  /** Calls `connect` when the budget allows it. If it fails, the callers that are waiting get the same error. */
  async spend<T>(
    connect: () => Promise<T>,
    attempt: Pick<Attempt, 'signal' | 'onStep' | 'withTimeoutPaused'>,
  ): Promise<T> {
    const failureBefore = this.#failures.at(-1)
    const unlock = await attempt.withTimeoutPaused(() => this.#lock.acquire(attempt.signal))
    try {
      if (this.#hold?.error && this.delayMs > 0) throw this.#hold.error
      const failure = this.#failures.at(-1)
      if (failure && failure !== failureBefore) throw failure.error
      while (this.delayMs > 0) {
        if (this.#hold === null)
          attempt.onStep(
            `Waiting up to ${Math.ceil(this.delayMs / 1000)} s, because ${this.#name} may limit new SSH connections`,
            'limit',
          )
        const signal = AbortSignal.any([attempt.signal, this.#wake.signal])
        await attempt.withTimeoutPaused(() => pause(this.delayMs, signal))
        attempt.signal.throwIfAborted()
      }
      if (failure && remainingMs(failure.at, PAUSE_MS) === 0) this.#failures = []
      return await this.#connect(connect, attempt.signal)
    } finally {
      unlock()
    }
  }

  async #connect<T>(connect: () => Promise<T>, signal: AbortSignal): Promise<T> {
    const startedAt = Date.now()
    this.#hold = null
    try {
      const connection = await connect()
      this.#count(Date.now())
      this.#failures = []
      return connection
    } catch (error) {
      const reason = error instanceof AppError ? error.details?.['reason'] : null
      // These attempts did not reach the server.
      if (reason === 'name' || reason === 'route') throw error
      this.#count(reason === 'refused' ? Date.now() : startedAt)
      this.#hold = { since: startedAt, ms: this.#failures.length === 0 ? FIRST_RETRY_MS : RETRY_MS }
      throw signal.aborted || !(error instanceof AppError) ? error : this.#recordFailure(error)
    }
  }

  #count(at: number): void {
    this.#openedAt = [...this.#openedAt, at].slice(-MAX_CONNECTIONS)
  }

  /** Returns the error to report. */
  #recordFailure(cause: AppError): AppError {
    const at = Date.now()
    this.#failures.push({ at, error: cause })
    const refusals = this.#failures.filter(({ error }) => error.details?.['reason'] === 'refused')
    if (refusals.length < REFUSALS_BEFORE_PAUSE && this.#failures.length < FAILURES_BEFORE_PAUSE) return cause
    const error = new AppError(
      cause.code,
      `${cause.message} Retries are paused for ${PAUSE_MS / 1000} s, in case a rate limit (such as ufw limit) is blocking this computer.`,
      { cause, hint: cause.hint, details: { ...cause.details, paused: true } },
    )
    this.#hold = { since: at, ms: PAUSE_MS, error }
    return error
  }
}
