// The link to a swarm: to its saved manager, and to another one of its managers for as long as the saved one does not answer.
import { isDeepStrictEqual } from 'node:util'
import type { AppError, AppErrorData } from '../../../shared/errors.ts'
import type { Endpoint, LinkState, UnusableManager } from '../../../shared/model/connection.ts'
import type { EngineConnection } from '../docker/connection.ts'
import type { Engine } from '../docker/engine.ts'
import type { EndpointSecrets } from '../store/endpointSecrets.ts'
import { toAppError } from '../docker/toAppError.ts'
import { waitUntilReady } from '../docker/waitUntilReady.ts'
import { hostAddress } from '../hosts/address.ts'
import { NoOtherManager, type OtherManager } from '../nodeLinks/nodeLinks.ts'
import { mayPass, restarting, restartMs } from './engineRestart.ts'
import { pause } from '../../../shared/util/pause.ts'

/** What is used of an EngineConnection. */
export type ManagerLink = Pick<
  EngineConnection,
  'state' | 'onState' | 'connect' | 'retryNow' | 'disconnect' | 'engine' | 'answer' | 'close'
>

/** The other managers of a connection's swarm. */
export interface OtherManagers {
  /** Host name of the manager that the saved address leads to; null where it was never seen. */
  savedName(): string | null
  /** Whether the others are a majority without the saved one, so that they may have a leader. */
  couldLead(): boolean
  /** One that answers. Null where no other manager is known; throws `NoOtherManager` where none can be used. */
  find(signal: AbortSignal): Promise<OtherManager | null>
  /** Tests the ways to those that were never reached, while there is time. */
  prepare(): void
}

export interface SwarmLinkParts {
  /** Of the connection. */
  readonly name: string
  readonly open: (endpoint: Endpoint, secrets: EndpointSecrets) => ManagerLink
  readonly others: OtherManagers
  /** Throws what keeps this engine from managing the swarm that is shown. */
  readonly check: (engine: Engine, signal: AbortSignal) => Promise<void>
}

/** Milliseconds. */
export const failoverTiming = {
  /** A manager that answered so lately may only be restarting: no other one is looked for yet. */
  patience: 4_000,
  /** Between two searches; doubles up to `longestRest`. */
  rest: 5_000,
  longestRest: 60_000,
  /** How often the saved manager is checked once its engine answers again. */
  check: 2_000,
  /** It must work for so long before the link returns to it: a restarting manager comes and goes. */
  steady: 15_000,
  /** Each loss within `remembered` of a return doubles that, up to `longestSteady`. */
  longestSteady: 300_000,
  remembered: 600_000,
  /** Requests under way over a link that is no longer used have so long to end. */
  drain: 30_000,
} as const

interface InUse {
  readonly manager: OtherManager
  readonly link: ManagerLink
}

/** Owns the link to the saved manager, and the one that stands in for it. */
export class SwarmLink {
  readonly #parts: SwarmLinkParts
  readonly #listeners = new Set<(state: LinkState) => void>()
  readonly #draining = new Map<ManagerLink, NodeJS.Timeout>()
  #saved: ManagerLink
  #stopListening: () => void = () => {}
  #other: InUse | null = null
  /** Ends the search for another manager. */
  #search: AbortController | null = null
  /** Ends the checks of the saved manager while another one is in use. */
  #checks: AbortController | null = null
  /** Why the saved manager is not used: its link's error, or what is wrong with an engine that answers. */
  #fault: AppErrorData | null = null
  /** Since when the saved manager says what may pass (see `mayPass`); null where it says nothing of the kind. */
  #passingSince: number | null = null
  #tried: readonly UnusableManager[] = []
  /** The saved manager's link was down when it was last heard of. */
  #wasAway = false
  /** The user asked for the saved manager, however it stands. */
  #insists = false
  #steady: number = failoverTiming.steady
  #returnedAt = -Infinity
  #state: LinkState

  constructor(endpoint: Endpoint, secrets: EndpointSecrets, parts: SwarmLinkParts) {
    this.#parts = parts
    this.#saved = parts.open(endpoint, secrets)
    this.#state = this.#saved.state
    this.#listen()
  }

  /** The link in use at this moment; a new object with each change. */
  get state(): LinkState {
    return this.#state
  }

  /** The other manager that is in use; null while the link leads to the saved one. */
  get other(): OtherManager | null {
    return this.#other?.manager ?? null
  }

  onState(listener: (state: LinkState) => void): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  /** The engine of a link that stands. @throws AppError as EngineConnection.engine */
  engine(): Engine {
    return (this.#other?.link ?? this.#saved).engine()
  }

  /** As EngineConnection.ready. */
  ready(signal: AbortSignal): Promise<Engine> {
    return waitUntilReady(this, signal)
  }

  connect(): void {
    this.#saved.connect()
  }

  /** Tries the saved manager now, and returns to it at once where its engine answers. */
  retryNow(): void {
    if (this.#other !== null && this.#saved.state.state === 'connected') {
      this.#insists = true
      this.#return()
    } else this.#saved.retryNow()
  }

  /** The saved manager answers and does not show the swarm: it restarts, or is locked. Another one is looked for at once. */
  doubt(error: AppError): void {
    if (this.#insists || this.#other !== null || this.#search !== null) return
    if (this.#saved.state.state !== 'connected' || !this.#parts.others.couldLead()) return
    this.#setFault(error.toData())
    this.#begin(0)
  }

  async disconnect(): Promise<void> {
    const other = this.#dropOther()
    await Promise.all([this.#saved.disconnect(), other?.close()])
  }

  answer(askId: string, answers: readonly string[] | null): void {
    this.#saved.answer(askId, answers)
  }

  /** Saves another way to the manager; resolves when the old link is closed. The new one is not connected yet. */
  async relink(endpoint: Endpoint, secrets: EndpointSecrets): Promise<void> {
    const old = this.#saved
    this.#stopListening()
    const other = this.#dropOther()
    this.#saved = this.#parts.open(endpoint, secrets)
    this.#listen()
    this.#publish()
    await Promise.all([old.close(), other?.close()])
  }

  async close(): Promise<void> {
    this.#stopListening()
    this.#listeners.clear()
    const other = this.#dropOther()
    const draining = [...this.#draining].map(([link, timer]) => {
      clearTimeout(timer)
      return link.close()
    })
    this.#draining.clear()
    await Promise.all([this.#saved.close(), other?.close(), ...draining])
  }

  #listen(): void {
    this.#stopListening = this.#saved.onState((state) => this.#onSaved(state))
  }

  #onSaved(state: LinkState): void {
    switch (state.state) {
      case 'connected':
        // It tells its latency, too: a search that began in doubt goes on.
        if (this.#wasAway) this.#endSearch()
        this.#wasAway = false
        if (this.#other !== null && this.#checks === null) void this.#checkSaved()
        break
      case 'reconnecting':
        this.#lost(Date.parse(state.lastLiveAt), state.error)
        break
      case 'failed':
        // Without a next try it waits for the user (a key, a password): that is to be seen, not gone around.
        if (state.nextTryAt !== null)
          this.#lost(state.lastLiveAt === null ? null : Date.parse(state.lastLiveAt), state.error)
        else this.#endSearch()
        break
      case 'idle':
      case 'asking':
        this.#endSearch()
        break
      case 'connecting': // again, while the search goes on
        break
    }
    this.#publish()
  }

  /** @param lastLiveAt when the saved manager answered last, milliseconds since 1970; null where it never did */
  #lost(lastLiveAt: number | null, error: AppErrorData): void {
    this.#checks?.abort()
    this.#checks = null
    this.#setFault(error)
    this.#wasAway = true
    this.#insists = false
    if (this.#other !== null || this.#search !== null) return
    const wait = lastLiveAt === null ? 0 : lastLiveAt + failoverTiming.patience - Date.now()
    this.#begin(Math.max(0, wait))
  }

  /** Begins to look for another manager. @param wait milliseconds in which the saved one may come back */
  #begin(wait: number): void {
    if (performance.now() - this.#returnedAt < failoverTiming.remembered)
      this.#steady = Math.min(this.#steady * 2, failoverTiming.longestSteady)
    else this.#steady = failoverTiming.steady
    this.#returnedAt = -Infinity
    const search = new AbortController()
    this.#search = search
    void this.#findOther(wait, search.signal)
  }

  async #findOther(wait: number, signal: AbortSignal): Promise<void> {
    await pause(wait, signal)
    for (let rest: number = failoverTiming.rest; !signal.aborted; rest *= 2) {
      try {
        const manager = await this.#parts.others.find(signal)
        if (manager === null && !signal.aborted) this.#endSearch()
        if (manager === null || (await this.#use(manager, signal))) return
      } catch (error) {
        if (signal.aborted) return
        this.#tried = error instanceof NoOtherManager ? error.others : []
        this.#publish()
      }
      await pause(Math.min(rest, failoverTiming.longestRest), signal)
    }
  }

  /** Connects to another manager, and uses it where the saved one is still away by then. */
  async #use(manager: OtherManager, signal: AbortSignal): Promise<boolean> {
    const link = this.#parts.open(manager.endpoint, manager.secrets)
    try {
      const engine = await waitUntilReady(link, signal)
      // Beside one that answers, only a manager that shows the swarm helps
      if (this.#saved.state.state === 'connected') await this.#parts.check(engine, signal)
    } catch (thrown) {
      await link.close()
      if (signal.aborted) return false
      const error = toAppError(thrown, `Connecting to ${manager.name}`).toData()
      throw new NoOtherManager([{ nodeId: manager.nodeId, name: manager.name, error }])
    }
    if (signal.aborted) {
      await link.close()
      return false
    }
    this.#endSearch()
    this.#other = { manager, link }
    link.onState((state) => this.#onOther(link, state))
    if (this.#saved.state.state === 'connected') void this.#checkSaved()
    this.#publish()
    return true
  }

  #onOther(link: ManagerLink, state: LinkState): void {
    if (this.#other?.link !== link) return
    if (state.state === 'connected') return this.#publish()
    // This one is lost, too: back to the saved one, or on to the next.
    this.#dropOther()
      ?.close()
      .catch(() => {})
    if (this.#saved.state.state === 'connected') this.#publish()
    else this.#onSaved(this.#saved.state)
  }

  /** Returns to the saved manager once it has worked for a while without a break. */
  async #checkSaved(): Promise<void> {
    const checks = new AbortController()
    this.#checks = checks
    const { signal } = checks
    let since: number | null = null
    while (!signal.aborted) {
      const error = await this.#faultOf(this.#saved, signal)
      const other = this.#other
      // Where neither shows the swarm, the saved one says why: the user may unlock it, say
      const isNoBetter =
        error !== null && other !== null && (await this.#faultOf(other.link, signal)) !== null
      if (signal.aborted) return
      if (isNoBetter) return this.#return()
      since = error === null ? (since ?? performance.now()) : null
      this.#setFault(error)
      this.#publish()
      if (since !== null && performance.now() - since >= this.#steady) return this.#return()
      await pause(failoverTiming.check, signal)
    }
  }

  async #faultOf(link: ManagerLink, signal: AbortSignal): Promise<AppErrorData | null> {
    try {
      await this.#parts.check(link.engine(), signal)
      return null
    } catch (error) {
      return toAppError(error, 'Asking a manager').toData()
    }
  }

  #return(): void {
    const link = this.#dropOther()
    this.#returnedAt = performance.now()
    this.#publish()
    if (link === null) return
    const end = (): void => {
      this.#draining.delete(link)
      link.close().catch(() => {})
    }
    this.#draining.set(link, setTimeout(end, failoverTiming.drain))
  }

  /** Ends all that another manager is needed for; its link is the caller's to close. */
  #dropOther(): ManagerLink | null {
    const link = this.#other?.link ?? null
    this.#other = null
    this.#endSearch()
    this.#checks?.abort()
    this.#checks = null
    return link
  }

  #endSearch(): void {
    this.#search?.abort()
    this.#search = null
    this.#tried = []
  }

  #setFault(error: AppErrorData | null): void {
    this.#fault = error
    this.#passingSince = error !== null && mayPass(error) ? (this.#passingSince ?? performance.now()) : null
  }

  #publish(): void {
    const state = this.#present()
    if (isDeepStrictEqual(state, this.#state)) return
    this.#state = state
    for (const listener of this.#listeners) listener(state)
  }

  #present(): LinkState {
    const saved = this.#saved.state
    const inUse = this.#other?.link.state
    if (this.#other !== null && inUse?.state === 'connected') {
      const { manager } = this.#other
      const from = this.#parts.others.savedName() ?? this.#parts.name
      const mayRestart = this.#passingSince !== null && performance.now() - this.#passingSince < restartMs
      return {
        ...inUse,
        failover: {
          from,
          to: manager.name,
          address: hostAddress(manager.endpoint),
          answers: saved.state === 'connected',
          error: mayRestart ? restarting(from).toData() : this.#fault,
        },
      }
    }
    if ((saved.state === 'reconnecting' || saved.state === 'failed') && this.#tried.length > 0)
      return { ...saved, others: [...this.#tried] }
    return saved
  }
}
