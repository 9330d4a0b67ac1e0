// The lifecycle of a connection: connect, prompt the user, detect failures and reconnect. The UI shows its state.
import { randomUUID } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import { AppError } from '#shared/errors.ts'
import type { Endpoint, LinkState } from '#shared/model/connection.ts'
import { backoffMs } from './backoff.ts'
import { addressOf } from '../../dockerEndpoints/endpoint.ts'
import type { Engine } from '../engine.ts'
import type { EngineLink } from '../transport/engineTransport.ts'
import { startHeartbeat } from './heartbeat.ts'
import type { TransportDeps, AuthPrompt } from '../../dockerEndpoints/transportDeps.ts'
import type { EndpointSecrets } from '../../store/endpointSecrets.ts'
import { attributeToOffline } from './offlineError.ts'
import { openEngineTransport } from '../transport/openEngineTransport.ts'
import { waitUntilReady } from './waitUntilReady.ts'
import { getSshPool } from '../../ssh/sshPool.ts'
import { shouldReconnect } from '../../jobs/retryPolicy.ts'

export type { TransportDeps } from '../../dockerEndpoints/transportDeps.ts'

/**
 * When the computer wakes up or changes networks, connection attempts older than this are restarted. They
 * probably used the previous network.
 */
const STALE_ATTEMPT_MS = 2_000

export class EngineConnection {
  readonly #endpoint: Endpoint
  readonly #secrets: EndpointSecrets
  readonly #deps: TransportDeps
  readonly #listeners = new Set<(state: LinkState) => void>()
  #state: LinkState = { state: 'idle' }
  #link: EngineLink | null = null
  #stopHeartbeat: () => void = () => {}
  #attempt: AbortController | null = null
  /**
   * When the current attempt started, so that a stale attempt can be restarted after sleep. Set to null when
   * the server prompts the user, which prevents a restart and a second prompt.
   */
  #attemptStartedAt: number | null = null
  readonly #stopWatchingResume: (() => void) | undefined
  #attempts = 0
  #retryTimer: NodeJS.Timeout | null = null
  #lastSeenAt: string | null = null
  readonly #connectedBefore: boolean
  #lastError: AppError | null = null
  #resolvePrompt: ((answers: readonly string[] | null) => void) | null = null
  #closed = false

  constructor(options: {
    endpoint: Endpoint
    secrets: EndpointSecrets
    deps: TransportDeps
    /**
     * True if the connection worked in an earlier session. In that case, Swarmdeck retries after errors that
     * suggest the server is still booting.
     */
    connectedBefore?: boolean
  }) {
    this.#endpoint = options.endpoint
    this.#secrets = options.secrets
    this.#deps = options.deps
    this.#connectedBefore = options.connectedBefore ?? false
    this.#stopWatchingResume = options.deps.onResume?.(() => this.#resume())
  }

  /** Replaced with a new object on every change. */
  get state(): LinkState {
    return this.#state
  }

  /** Calls the listener on every later state change, but not immediately. Returns an unsubscribe function. */
  onState(listener: (state: LinkState) => void): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  /** Starts connecting and retries transient failures. Does nothing if already connected or connecting. */
  connect(): void {
    if (this.#state.state === 'idle' || this.#state.state === 'failed') this.#retry()
  }

  /** Also ends the pause that follows refused SSH connections. */
  retryNow(): void {
    getSshPool(this.#deps).retryNow(this.#endpoint)
    this.#retry()
  }

  #retry(): void {
    if (this.#closed || this.#link || this.#attempt) return
    this.#clearRetry()
    void this.#attemptConnection()
  }

  /** Closes the connection, stops retrying and returns to `idle`. */
  async disconnect(): Promise<void> {
    this.#stop()
    this.#lastSeenAt = null
    this.#lastError = null
    this.#attempts = 0
    if (this.#state.state !== 'idle') this.#setState({ state: 'idle' })
  }

  /**
   * Throws AppError `link.lost` while reconnecting, and `connection.notConnected` if there is
   * no connection for another reason. The message includes the last connection error.
   */
  engine(): Engine {
    if (this.#link) return this.#link.engine
    throw this.#createNotConnectedError()
  }

  /**
   * Waits up to 10 s for the connection, and starts connecting if the state is `idle` or `failed`. If the
   * connection was lost more than 5 s ago, rejects immediately so that callers do not hang.
   * @throws the failed attempt's error, or AppError `link.lost`, `timeout`,
   * `connection.notConnected` or `cancelled`
   */
  ready(signal: AbortSignal): Promise<Engine> {
    return waitUntilReady(this, signal)
  }

  /**
   * Answers the server's login prompt, such as a request for a 2FA code. Pass null to cancel the prompt. Does
   * nothing if `askId` belongs to an earlier prompt.
   */
  answer(askId: string, answers: readonly string[] | null): void {
    if (this.#state.state === 'asking' && this.#state.askId === askId) this.#resolvePrompt?.(answers)
  }

  /** Closes the connection permanently. */
  async close(): Promise<void> {
    this.#closed = true
    this.#stopWatchingResume?.()
    await this.disconnect()
    this.#listeners.clear()
  }

  /**
   * Reconnects after the computer wakes up or changes networks. Does nothing if the connection is open, or if
   * the last failure requires user input.
   */
  #resume(): void {
    const startedAt = this.#attempt === null ? null : this.#attemptStartedAt
    const isStale = startedAt !== null && Date.now() - startedAt > STALE_ATTEMPT_MS
    if (!isStale && this.#retryTimer === null) return
    this.#stop()
    this.retryNow()
  }

  async #attemptConnection(): Promise<void> {
    const attempt = new AbortController()
    this.#attempt = attempt
    this.#attemptStartedAt = Date.now()
    this.#attempts += 1
    try {
      const link = await openEngineTransport(this.#endpoint, this.#secrets, this.#deps, {
        signal: attempt.signal,
        onStep: (step, wait) => attempt.signal.aborted || this.#reportStep(step, wait !== undefined),
        // A command has no page that could answer.
        ask: this.#deps.isOneShot ? null : (question) => this.#promptUser(question, attempt.signal),
      })
      if (attempt.signal.aborted) link.close()
      else this.#handleConnected(link)
    } catch (error) {
      if (!attempt.signal.aborted)
        this.#handleFailure(
          error instanceof AppError ? error : new AppError('internal', String(error), { cause: error }),
        )
    }
  }

  #handleConnected(link: EngineLink): void {
    this.#attempt = null
    this.#attempts = 0
    this.#lastError = null
    this.#link = link
    const { engineVersion, apiVersion } = link.engine
    this.#deps.log('info', 'connected', {
      to: addressOf(this.#endpoint),
      via: link.via,
      engineVersion,
      apiVersion,
    })
    const { certificateUntil } = link
    const certificate = certificateUntil === null ? {} : { certificateUntil }
    const since = now()
    const reportConnected = (latencyMs: number | null): void =>
      this.#setState({
        state: 'connected',
        since,
        via: link.via,
        latencyMs,
        engineVersion,
        apiVersion,
        ...certificate,
      })
    const handleLost = (error: AppError): void => {
      if (this.#link === link) this.#handleLost(error)
    }
    link.onLost(handleLost)
    let averageMs: number | null = null
    const stop = startHeartbeat(
      link,
      (latencyMs) => {
        this.#lastSeenAt = now()
        const reportedLatencyMs = this.#state.state === 'connected' ? this.#state.latencyMs : null
        averageMs = averageMs === null ? latencyMs : averageMs + (latencyMs - averageMs) / 4
        const rounded = Math.round(averageMs * 10) / 10
        // Ignore small fluctuations in latency.
        if (
          reportedLatencyMs === null ||
          Math.abs(rounded - reportedLatencyMs) > Math.max(1, reportedLatencyMs / 4)
        )
          reportConnected(rounded)
      },
      handleLost,
      { onResume: this.#deps.onResume },
    )
    this.#stopHeartbeat = stop
    this.#lastSeenAt = since
    reportConnected(null)
  }

  #handleLost(error: AppError): void {
    this.#deps.log('warn', 'connection lost', { to: addressOf(this.#endpoint), code: error.code })
    this.#dropLink(true)
    this.#handleFailure(error)
  }

  #handleFailure(cause: AppError): void {
    const error = this.#deps.isOnline?.() === false ? attributeToOffline(cause, this.#endpoint) : cause
    this.#attempt = null
    this.#lastError = error
    if (this.#attempts > 0)
      this.#deps.log('info', 'could not connect', { to: addressOf(this.#endpoint), code: error.code })
    const lastLiveAt = this.#lastSeenAt
    // Do not repeat an unanswered prompt automatically: each attempt may send a 2FA request to a phone.
    const isUnanswered = this.#state.state === 'asking'
    const retry = !isUnanswered && shouldReconnect(error, this.#connectedBefore || lastLiveAt !== null)
    const budgetDelayMs = cause.code.startsWith('ssh.')
      ? getSshPool(this.#deps).getDelayMs(this.#endpoint)
      : 0
    const delay = Math.max(budgetDelayMs, backoffMs(Math.max(1, this.#attempts)))
    if (retry) this.#retryTimer = setTimeout(() => this.#retry(), delay)
    const nextTryAt = retry ? new Date(Date.now() + delay).toISOString() : null
    if (retry && lastLiveAt !== null) this.#setReconnecting(nextTryAt, lastLiveAt, error)
    else
      this.#setState({
        state: 'failed',
        since: this.#since('failed'),
        lastLiveAt,
        nextTryAt,
        error: error.toData(),
      })
  }

  #reportStep(step: string, isWaiting = false): void {
    const wait = isWaiting ? { waiting: step } : {}
    // The state stays `reconnecting` during retries after a lost connection. Any other attempt changes it to
    // `connecting`, which makes callers of `ready` wait for the result.
    if (this.#state.state === 'reconnecting' && this.#lastSeenAt !== null && this.#lastError)
      this.#setReconnecting(null, this.#lastSeenAt, this.#lastError, wait)
    else this.#setState({ state: 'connecting', since: this.#since('connecting'), step, ...wait })
  }

  #setReconnecting(
    nextTryAt: string | null,
    lastLiveAt: string,
    error: AppError,
    wait: { waiting?: string } = {},
  ): void {
    const attempt = this.#attempts
    const since = this.#since('reconnecting')
    this.#setState({
      state: 'reconnecting',
      since,
      lastLiveAt,
      attempt,
      nextTryAt,
      error: error.toData(),
      ...wait,
    })
  }

  #promptUser(question: AuthPrompt, signal: AbortSignal): Promise<readonly string[] | null> {
    this.#attemptStartedAt = null
    return new Promise((resolve) => {
      const finish = (answers: readonly string[] | null): void => {
        signal.removeEventListener('abort', cancelPrompt)
        this.#resolvePrompt = null
        if (!signal.aborted) this.#reportStep('Verifying your login')
        resolve(answers)
      }
      const cancelPrompt = (): void => finish(null)
      signal.addEventListener('abort', cancelPrompt, { once: true })
      this.#resolvePrompt = finish
      this.#setState({
        state: 'asking',
        since: now(),
        askId: randomUUID(),
        ...question,
        prompts: [...question.prompts],
      })
    })
  }

  #createNotConnectedError(): AppError {
    const last = this.#lastError ? ` ${this.#lastError.message}` : ''
    return this.#state.state === 'reconnecting'
      ? new AppError('link.lost', `The connection to ${addressOf(this.#endpoint)} was lost.${last}`)
      : new AppError('connection.notConnected', `Not connected to ${addressOf(this.#endpoint)}.${last}`)
  }

  #stop(): void {
    this.#clearRetry()
    const attempt = this.#attempt
    this.#attempt = null
    attempt?.abort(new AppError('cancelled', 'The connection was closed.'))
    this.#dropLink(false)
  }

  #dropLink(abrupt: boolean): void {
    this.#stopHeartbeat()
    this.#stopHeartbeat = () => {}
    const link = this.#link
    this.#link = null
    link?.close(abrupt)
  }

  #clearRetry(): void {
    if (this.#retryTimer) clearTimeout(this.#retryTimer)
    this.#retryTimer = null
  }

  /**
   * If the connection is in `state`, returns the time at which it entered that state. Otherwise returns the
   * current time.
   */
  #since(state: 'connecting' | 'reconnecting' | 'failed'): string {
    return this.#state.state === state ? this.#state.since : now()
  }

  #setState(state: LinkState): void {
    if (isDeepStrictEqual(state, this.#state)) return
    this.#state = state
    for (const listener of this.#listeners) {
      try {
        listener(state)
      } catch (error) {
        // A failing listener must not break the connection.
        this.#deps.log('error', 'connection state listener failed', { error: String(error) })
      }
    }
  }
}

const now = (): string => new Date().toISOString()
