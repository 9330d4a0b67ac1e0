// Manages the connection to a swarm. It normally uses the manager at the address that the user saved (the
// "saved manager"). While that manager is down, the connection fails over to another manager.
import { isDeepStrictEqual } from 'node:util'
import type { AppError, AppErrorData } from '#shared/errors.ts'
import type { Endpoint, LinkState, UnusableManager } from '#shared/model/connection.ts'
import type { EngineConnection } from '../docker/connection/connection.ts'
import type { Engine } from '../docker/engine.ts'
import type { EndpointSecrets } from '../store/endpointSecrets.ts'
import { toAppError } from '../docker/toAppError.ts'
import { waitUntilReady } from '../docker/connection/waitUntilReady.ts'
import { hostAddress } from '../hosts/address.ts'
import { NoFallbackManagerError, type FallbackManager } from '../nodeConnections/nodeConnections.ts'
import { mayIndicateRestart, restartingError, RESTART_GRACE_MS } from './engineRestart.ts'
import { pause } from '#shared/util/pause.ts'

export type ManagerConnection = Pick<
  EngineConnection,
  'state' | 'onState' | 'connect' | 'retryNow' | 'disconnect' | 'engine' | 'answer' | 'close'
>

/** The other managers of a connection's swarm. */
export interface OtherManagers {
  /** The hostname of the manager at the saved address, or that address if it was never reached. */
  savedName(): string
  /** Whether the other managers have a quorum without the saved manager. */
  couldLead(): boolean
  /**
   * Finds another manager that responds. Returns null if no other manager is known.
   * Throws `NoFallbackManagerError` if other managers are known but none is usable.
   */
  find(signal: AbortSignal): Promise<FallbackManager | null>
  /** Tests the connection to each manager that has not been contacted yet, to prepare for a failover. */
  prepare(): void
}

export interface SwarmConnectionDeps {
  readonly open: (endpoint: Endpoint, secrets: EndpointSecrets) => ManagerConnection
  /** A connection to the saved manager that is used instead of opening the first one. */
  readonly started?: ManagerConnection | undefined
  readonly others: OtherManagers
  /** Throws if the engine is not a working manager of the current swarm. */
  readonly check: (engine: Engine, signal: AbortSignal) => Promise<void>
}

export const failoverTiming = {
  /** Failover waits this long after the manager's last response, because the manager may only be restarting. */
  restartGraceMs: 4_000,
  /** The delay between searches for a fallback manager. Doubles up to `maxSearchDelayMs`. */
  searchDelayMs: 5_000,
  maxSearchDelayMs: 60_000,
  /** How often to check whether the saved manager is healthy enough to switch back to it. */
  checkIntervalMs: 2_000,
  /**
   * How long the saved manager must stay healthy before the connection switches back to it. A restarting
   * manager can go up and down several times.
   */
  stableMs: 15_000,
  /**
   * The upper limit for the `stableMs` delay. The delay doubles whenever the saved manager fails within
   * `flapWindowMs` of switching back.
   */
  maxStableMs: 300_000,
  flapWindowMs: 600_000,
  /** After switching back, the fallback connection stays open this long so that its requests can finish. */
  drainTimeoutMs: 30_000,
} as const

interface Fallback {
  readonly manager: FallbackManager
  readonly link: ManagerConnection
}

/** Owns the connections to the saved manager and to the fallback manager. */
export class SwarmConnection {
  readonly #deps: SwarmConnectionDeps
  readonly #listeners = new Set<(state: LinkState) => void>()
  readonly #draining = new Map<ManagerConnection, NodeJS.Timeout>()
  #saved: ManagerConnection
  #stopListening: () => void = () => {}
  #fallback: Fallback | null = null
  /** Ends the search for another manager. */
  #search: AbortController | null = null
  /** Stops the health checks of the saved manager that run during a failover. */
  #checks: AbortController | null = null
  /** Why the saved manager is not in use: a connection error or a swarm error. */
  #savedError: AppErrorData | null = null
  /**
   * The time when the saved manager first returned an error that may mean it is restarting (see
   * `mayIndicateRestart`).
   */
  #mayRestartSince: number | null = null
  #unusableManagers: readonly UnusableManager[] = []
  /** Whether the saved manager's connection was down at its last state change. */
  #wasDisconnected = false
  /**
   * True if the user manually switched back to the saved manager. That choice applies even if the manager is
   * unhealthy.
   */
  #isSavedForced = false
  #stableMs: number = failoverTiming.stableMs
  #failedBackAt = -Infinity
  #state: LinkState

  constructor(endpoint: Endpoint, secrets: EndpointSecrets, deps: SwarmConnectionDeps) {
    this.#deps = deps
    this.#saved = deps.started ?? deps.open(endpoint, secrets)
    this.#state = this.#saved.state
    this.#listen()
    this.#onSavedState(this.#state)
  }

  /** The state of the connection in use. The object is replaced on each change. */
  get state(): LinkState {
    return this.#state
  }

  /** The fallback manager, or null while the saved manager is in use. */
  get other(): FallbackManager | null {
    return this.#fallback?.manager ?? null
  }

  onState(listener: (state: LinkState) => void): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  /** @throws AppError if not connected, like `EngineConnection.engine` */
  engine(): Engine {
    return (this.#fallback?.link ?? this.#saved).engine()
  }

  /** See `EngineConnection.ready`. */
  ready(signal: AbortSignal): Promise<Engine> {
    return waitUntilReady(this, signal)
  }

  connect(): void {
    this.#saved.connect()
  }

  /**
   * Tries to reconnect to the saved manager. If that manager is already connected, switches back to it
   * immediately.
   */
  retryNow(): void {
    if (this.#fallback !== null && this.#saved.state.state === 'connected') {
      this.#isSavedForced = true
      this.#failBack()
    } else this.#saved.retryNow()
  }

  /** Starts a failover if possible. Call this if the manager in use responds but is restarting or locked. */
  requestFailover(error: AppError): void {
    if (this.#fallback !== null && mayIndicateRestart(error)) {
      // The fallback manager may have been demoted or have left the swarm, which does not end its connection.
      this.#failBack()
      return this.#onSavedState(this.#saved.state)
    }
    if (this.#isSavedForced || this.#fallback !== null || this.#search !== null) return
    if (this.#saved.state.state !== 'connected' || !this.#deps.others.couldLead()) return
    this.#setSavedError(error.toData())
    this.#startSearch(0)
  }

  async disconnect(): Promise<void> {
    const other = this.#dropFallback()
    await Promise.all([this.#saved.disconnect(), other?.close()])
  }

  answer(askId: string, answers: readonly string[] | null): void {
    this.#saved.answer(askId, answers)
  }

  /** Switches to a new endpoint without connecting. Resolves when the old connection is closed. */
  async relink(endpoint: Endpoint, secrets: EndpointSecrets): Promise<void> {
    const old = this.#saved
    this.#stopListening()
    const other = this.#dropFallback()
    this.#saved = this.#deps.open(endpoint, secrets)
    this.#listen()
    this.#publish()
    await Promise.all([old.close(), other?.close()])
  }

  async close(): Promise<void> {
    this.#stopListening()
    this.#listeners.clear()
    const other = this.#dropFallback()
    const draining = [...this.#draining].map(([link, timer]) => {
      clearTimeout(timer)
      return link.close()
    })
    this.#draining.clear()
    await Promise.all([this.#saved.close(), other?.close(), ...draining])
  }

  #listen(): void {
    this.#stopListening = this.#saved.onState((state) => this.#onSavedState(state))
  }

  #onSavedState(state: LinkState): void {
    switch (state.state) {
      case 'connected':
        // Every latency update also emits `connected`, so check for a real reconnect before stopping the
        // search for a fallback.
        if (this.#wasDisconnected) this.#endSearch()
        this.#wasDisconnected = false
        if (this.#fallback !== null && this.#checks === null) void this.#checkSaved()
        break
      case 'reconnecting':
        this.#onSavedLost(Date.parse(state.lastLiveAt), state.error)
        break
      case 'failed':
        // `nextTryAt` is null if there is no automatic retry, for example because the connection needs a key
        // or password. Do not fail over in that case, because the user must see the error.
        if (state.nextTryAt !== null)
          this.#onSavedLost(state.lastLiveAt === null ? null : Date.parse(state.lastLiveAt), state.error)
        else this.#endSearch()
        break
      case 'idle':
      case 'asking':
        this.#endSearch()
        break
      case 'connecting': // Keep searching for a fallback while the saved manager is retried.
        break
    }
    this.#publish()
  }

  /** @param lastLiveAt Unix time in milliseconds of the saved manager's last response, or null if there was none */
  #onSavedLost(lastLiveAt: number | null, error: AppErrorData): void {
    this.#checks?.abort()
    this.#checks = null
    this.#setSavedError(error)
    this.#wasDisconnected = true
    this.#isSavedForced = false
    if (this.#fallback !== null || this.#search !== null) return
    const waitMs = lastLiveAt === null ? 0 : lastLiveAt + failoverTiming.restartGraceMs - Date.now()
    this.#startSearch(Math.max(0, waitMs))
  }

  /** @param waitMs how long to wait first, in case the saved manager comes back */
  #startSearch(waitMs: number): void {
    if (performance.now() - this.#failedBackAt < failoverTiming.flapWindowMs)
      this.#stableMs = Math.min(this.#stableMs * 2, failoverTiming.maxStableMs)
    else this.#stableMs = failoverTiming.stableMs
    this.#failedBackAt = -Infinity
    const search = new AbortController()
    this.#search = search
    void this.#findFallback(waitMs, search.signal)
  }

  async #findFallback(waitMs: number, signal: AbortSignal): Promise<void> {
    await pause(waitMs, signal)
    for (let delayMs: number = failoverTiming.searchDelayMs; !signal.aborted; delayMs *= 2) {
      try {
        const manager = await this.#deps.others.find(signal)
        if (manager === null && !signal.aborted) this.#endSearch()
        if (manager === null || (await this.#switchTo(manager, signal))) return
      } catch (error) {
        if (signal.aborted) return
        this.#unusableManagers = error instanceof NoFallbackManagerError ? error.others : []
        this.#publish()
      }
      await pause(Math.min(delayMs, failoverTiming.maxSearchDelayMs), signal)
    }
  }

  /**
   * Connects to another manager and switches to it. Does not switch if the saved manager recovers in the
   * meantime.
   */
  async #switchTo(manager: FallbackManager, signal: AbortSignal): Promise<boolean> {
    const link = this.#deps.open(manager.endpoint, manager.secrets)
    try {
      const engine = await waitUntilReady(link, signal)
      // If the saved manager is still connected, switch only if the fallback manager can read the swarm.
      if (this.#saved.state.state === 'connected') await this.#deps.check(engine, signal)
    } catch (thrown) {
      await link.close()
      if (signal.aborted) return false
      const error = toAppError(thrown, `Connecting to ${manager.name}`).toData()
      throw new NoFallbackManagerError([{ nodeId: manager.nodeId, name: manager.name, error }])
    }
    if (signal.aborted) {
      await link.close()
      return false
    }
    this.#endSearch()
    this.#fallback = { manager, link }
    link.onState((state) => this.#onFallbackState(link, state))
    if (this.#saved.state.state === 'connected') void this.#checkSaved()
    this.#publish()
    return true
  }

  #onFallbackState(link: ManagerConnection, state: LinkState): void {
    if (this.#fallback?.link !== link) return
    if (state.state === 'connected') return this.#publish()
    // The fallback manager is unreachable too. Return to the saved manager or search for another.
    this.#dropFallback()
      ?.close()
      .catch(() => {})
    if (this.#saved.state.state === 'connected') this.#publish()
    else this.#onSavedState(this.#saved.state)
  }

  /** Polls the saved manager, and switches back to it once it has been healthy for long enough. */
  async #checkSaved(): Promise<void> {
    const checks = new AbortController()
    this.#checks = checks
    const { signal } = checks
    let healthySince: number | null = null
    while (!signal.aborted) {
      const error = await this.#checkManager(this.#saved, signal)
      const other = this.#fallback
      // If neither manager can read the swarm, switch back to the saved manager. The user can then see its error
      // and fix it.
      const bothFail =
        error !== null && other !== null && (await this.#checkManager(other.link, signal)) !== null
      if (signal.aborted) return
      if (bothFail) return this.#failBack()
      healthySince = error === null ? (healthySince ?? performance.now()) : null
      this.#setSavedError(error)
      this.#publish()
      if (healthySince !== null && performance.now() - healthySince >= this.#stableMs) return this.#failBack()
      await pause(failoverTiming.checkIntervalMs, signal)
    }
  }

  async #checkManager(link: ManagerConnection, signal: AbortSignal): Promise<AppErrorData | null> {
    try {
      await this.#deps.check(link.engine(), signal)
      return null
    } catch (error) {
      return toAppError(error, 'Checking a manager').toData()
    }
  }

  #failBack(): void {
    const link = this.#dropFallback()
    this.#failedBackAt = performance.now()
    this.#publish()
    if (link === null) return
    const end = (): void => {
      this.#draining.delete(link)
      link.close().catch(() => {})
    }
    this.#draining.set(link, setTimeout(end, failoverTiming.drainTimeoutMs))
  }

  /**
   * Stops the failover and returns the connection to the fallback manager, if any. The caller must close that
   * connection.
   */
  #dropFallback(): ManagerConnection | null {
    const link = this.#fallback?.link ?? null
    this.#fallback = null
    this.#endSearch()
    this.#checks?.abort()
    this.#checks = null
    return link
  }

  #endSearch(): void {
    this.#search?.abort()
    this.#search = null
    this.#unusableManagers = []
  }

  #setSavedError(error: AppErrorData | null): void {
    this.#savedError = error
    this.#mayRestartSince =
      error !== null && mayIndicateRestart(error) ? (this.#mayRestartSince ?? performance.now()) : null
  }

  #publish(): void {
    const state = this.#computeState()
    if (isDeepStrictEqual(state, this.#state)) return
    this.#state = state
    for (const listener of this.#listeners) listener(state)
  }

  #computeState(): LinkState {
    const saved = this.#saved.state
    const inUse = this.#fallback?.link.state
    if (this.#fallback !== null && inUse?.state === 'connected') {
      const { manager } = this.#fallback
      const from = this.#deps.others.savedName()
      const mayRestart =
        this.#mayRestartSince !== null && performance.now() - this.#mayRestartSince < RESTART_GRACE_MS
      return {
        ...inUse,
        failover: {
          from,
          to: manager.name,
          address: hostAddress(manager.endpoint),
          answers: saved.state === 'connected',
          error: mayRestart ? restartingError(from).toData() : this.#savedError,
        },
      }
    }
    if ((saved.state === 'reconnecting' || saved.state === 'failed') && this.#unusableManagers.length > 0)
      return { ...saved, others: [...this.#unusableManagers] }
    return saved
  }
}
