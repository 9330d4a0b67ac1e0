// Every saved connection with its link and its live picture. Each opens on first use, or a few at a time when all are wanted.
import { AppError } from '../../../shared/errors.ts'
import type {
  Connection,
  ConnectionDraft,
  ConnectionTest,
  Endpoint,
} from '../../../shared/model/connection.ts'
import type { BrokenWay } from '../../../shared/model/networkTest.ts'
import type { MountedShare } from '../../../shared/model/share.ts'
import type { GoneAddress } from '../../../shared/model/swarm.ts'
import type { Host } from '../hosts/host.ts'
import { changesOf } from '../jobs/changesOf.ts'
import { ConnectionList, type ConnectionPatch } from './connectionList.ts'
import { addressOf } from '../endpoints/endpoint.ts'
import type { Engine } from '../docker/engine.ts'
import { Slots } from '../jobs/slots.ts'
import type { LinkDeps } from '../endpoints/linkDeps.ts'
import { testConnection } from '../docker/testConnection.ts'
import type { OtherManager } from '../nodeLinks/nodeLinks.ts'
import type { PresentWay } from '../nodeLinks/nodeWays.ts'
import { OpenCluster, type Recorder } from './openCluster.ts'
import { hopsOf, splitEndpoint } from '../store/endpointSecrets.ts'
import type { SavedConnection } from '../store/savedConnections.ts'
import type { Store } from '../store/store.ts'
import type { ClusterFeed } from './clusterFeed.ts'
import type { ClusterState, ServiceBackups } from './clusterState.ts'
import type { LiveGlance } from './health/glance.ts'
import type { Strain } from './health/strain.ts'

/** One connection in use. */
export interface Cluster {
  readonly connection: Connection
  readonly feed: ClusterFeed
}

/** How the other managers of a connection's swarm are found; the node links know. */
export interface ManagerFinder {
  savedName(connectionId: string): string | null
  couldLead(connectionId: string): boolean
  otherManager(connectionId: string, signal: AbortSignal): Promise<OtherManager | null>
  proveManagers(connectionId: string): void
  connectedHost(connectionId: string, signal: AbortSignal): Promise<Host>
}

/** A link that failed for good (wrong password, changed key) is tried again by use, but not more often; milliseconds. */
const retryByUseMs = 15_000
/** The same after a saved password was refused: servers lock accounts after a few of them in a quarter of an hour. */
const retryPasswordMs = 15 * 60_000
/** For asking a machine for its addresses; milliseconds. */
const addressMs = 8_000
/** So many begin to connect together: a bastion that many share refuses more logins at once (sshd, MaxStartups). */
const openingTogether = 4
/** One that takes longer no longer holds up the others; milliseconds. */
const turnMs = 3_000

/** What others add to the open clusters. */
export interface ClusterObservers {
  /** Writes down what happens in a cluster; null: nobody does. */
  recorder(connectionId: string): Recorder | null
  /** The address that a manager advertises and no longer has; null where it has it. */
  goneAddress(engine: Engine, host: Pick<Host, 'shell'>, signal: AbortSignal): Promise<GoneAddress | null>
}
const nobody: ClusterObservers = { recorder: () => null, goneAddress: async () => null }

/** Owns the lifetime of every link and feed. Errors of all that take an id: `connection.notFound`. */
export class Clusters {
  readonly #list: ConnectionList
  readonly #swarms: Store['swarms']
  readonly #linkDeps: LinkDeps
  readonly #managers: () => ManagerFinder | null
  readonly #observers: ClusterObservers
  readonly #open = new Map<string, OpenCluster>()
  readonly #saved: Store['connections']
  /** The user disconnected these: they stay so until the user connects them, also after a restart. */
  readonly #parked: Set<string>
  readonly #turns = new Slots(openingTogether)
  /** Those that wait for their turn to connect, since when. */
  readonly #waiting = new Map<string, string>()
  readonly #closed = new AbortController()
  readonly #listeners = new Set<() => void>()
  readonly #closing = new Set<Promise<void>>()

  /**
   * @param managers without it a connection whose manager does not answer waits for that one
   */
  constructor(
    store: Pick<Store, 'connections' | 'secrets' | 'swarms'>,
    linkDeps: LinkDeps,
    managers: () => ManagerFinder | null = () => null,
    observers: ClusterObservers = nobody,
  ) {
    this.#observers = observers
    this.#managers = managers
    this.#list = new ConnectionList(store)
    this.#saved = store.connections
    this.#parked = new Set(store.connections.disconnected())
    this.#swarms = store.swarms
    this.#linkDeps = linkDeps
  }

  /** All saved connections, in the order they were added. */
  all(): Connection[] {
    return this.#list.all().map((saved) => this.#describe(saved))
  }

  connection(id: string): Connection {
    return this.#describe(this.#list.get(id))
  }

  /** The cluster behind a connection; begins to connect on first use, unless the user disconnected it. */
  get(id: string): Cluster {
    const { link, feed } = this.#opened(id)
    // Only from idle: a link that failed keeps its own pace, or waits for the user.
    if (!this.#parked.has(id) && link.state.state === 'idle') link.connect()
    return { connection: this.connection(id), feed }
  }

  /** An engine that answers, connecting if needed (at most 10 s). Errors: the link's own, `connection.notConnected`. */
  async engine(id: string, signal: AbortSignal): Promise<Engine> {
    const { link } = this.#opened(id)
    if (this.#parked.has(id)) {
      throw new AppError('connection.notConnected', `${this.#list.get(id).name} is disconnected.`)
    }
    const { state } = link
    // Each use would log in again.
    if (state.state === 'failed' && state.nextTryAt === null) {
      const isPassword = state.error.code === 'ssh.authFailed' && this.#usesPassword(id)
      const rest = isPassword ? retryPasswordMs : retryByUseMs
      if (Date.now() - Date.parse(state.since) < rest) throw AppError.fromData(state.error)
    }
    return link.ready(signal)
  }

  /** How a connection reaches its engine, secrets and all; never to leave main. `parked`: the user disconnected it. */
  way(id: string): PresentWay {
    const saved = this.#list.get(id)
    const open = this.#open.get(id)
    return {
      endpoint: saved.endpoint,
      secrets: this.#list.secretsOf(saved),
      parked: this.#parked.has(id),
      nodeId: open?.savedNode ?? null,
      other: open?.link.other ?? null,
    }
  }

  /** The live picture of a connection in use; null where nobody opened it. Opens nothing. */
  picture(id: string): ClusterState | null {
    return this.#open.get(id)?.feed.state ?? null
  }

  /** The same for work that rests on all tasks: null while the picture is partial, and those that it lacks are read. */
  completePicture(id: string): ClusterState | null {
    const feed = this.#open.get(id)?.feed
    if (feed?.state.partial !== true) return feed?.state ?? null
    feed.complete()
    return null
  }

  /** Whether the cluster is unreachable because this computer is offline. Opens nothing. */
  isOffline(id: string): boolean {
    return this.#open.get(id)?.isOffline ?? false
  }

  /** What its measured figures say of its health. */
  setStrains(id: string, strains: readonly Strain[]): void {
    this.#open.get(id)?.feed.setStrains(strains)
  }

  /** The same of its backups. */
  setBackups(id: string, backups: ServiceBackups | null): void {
    this.#open.get(id)?.feed.setBackups(backups)
  }

  setShares(id: string, shares: readonly MountedShare[]): void {
    this.#open.get(id)?.feed.setShares(shares)
  }

  /** What the tests of its network say of its health. */
  setBrokenWays(id: string, ways: readonly BrokenWay[]): void {
    this.#open.get(id)?.feed.setBrokenWays(ways)
  }

  /** Whether the manager in use advertises an address that it no longer has; null, too, where its machine cannot be asked. */
  async goneAddress(id: string, signal: AbortSignal): Promise<GoneAddress | null> {
    const managers = this.#managers()
    const { endpoint } = this.#list.get(id)
    if (managers === null || endpoint.kind === 'demo' || endpoint.kind === 'tls') return null
    const limit = AbortSignal.any([signal, AbortSignal.timeout(addressMs)])
    try {
      const host = await managers.connectedHost(id, limit)
      return await this.#observers.goneAddress(await this.engine(id, limit), host, limit)
    } catch (error) {
      signal.throwIfAborted()
      this.#linkDeps.log('info', 'The addresses of a manager could not be read', { error: String(error) })
      return null
    }
  }

  /** The other connections that led to a swarm last; `engine` is null where one is not connected. Opens nothing. */
  elsewhere(id: string, swarmId: string): Array<{ readonly name: string; readonly engine: Engine | null }> {
    const others = this.#list.all().filter((each) => each.id !== id && this.#swarms.of(each.id) === swarmId)
    return others.map((other) => {
      const open = this.#open.get(other.id)
      return { name: other.name, engine: open?.state.state === 'connected' ? open.link.engine() : null }
    })
  }

  /** Calls `listener` after any change of the list, a link or a live picture; answers how to stop. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /** Saves a new connection; does not connect. Errors: `input.invalid` where the name is taken, `store.failed`. */
  async add(draft: ConnectionDraft): Promise<Connection> {
    const saved = await this.#list.add(draft)
    this.#changed()
    return this.#describe(saved)
  }

  /** Changes what is given. Another endpoint, or another secret in it, opens the link anew if it was open. */
  async update(id: string, patch: ConnectionPatch): Promise<Connection> {
    const { saved, moved } = await this.#list.change(id, patch)
    if (moved) this.#swarms.forget(id)
    if (moved && this.#open.has(id)) this.#relink(saved)
    this.#changed()
    return this.#describe(saved)
  }

  /** Closes it and forgets it with its secrets. */
  async remove(id: string): Promise<void> {
    this.#list.remove(id)
    const open = this.#open.get(id)
    this.#open.delete(id)
    this.#parked.delete(id)
    if (open !== undefined) this.#await(open.close())
    await Promise.all(this.#closing)
    // Last, so that whoever hears of it finds it in the audit log.
    this.#changed()
  }

  connect(id: string): void {
    this.#park(id, false)
    const { link } = this.#opened(id)
    link.retryNow()
    this.#changed()
  }

  async disconnect(id: string): Promise<void> {
    const { link } = this.#opened(id)
    this.#park(id, true)
    await link.disconnect()
    this.#changed()
  }

  /** Connects all clusters that the user has not disconnected, a few at a time. Resolves when each had its turn. */
  async connectAll(): Promise<void> {
    const wanted = this.#list.all().filter(({ id }) => {
      const isWanted = !this.#parked.has(id) && this.#opened(id).state.state === 'idle'
      return isWanted && !this.#waiting.has(id)
    })
    for (const { id } of wanted) this.#waiting.set(id, new Date().toISOString())
    await Promise.all(wanted.map(({ id }) => this.#connectInTurn(id)))
  }

  /** The same with those that the user has disconnected. */
  connectEvery(isMeant: (id: string) => boolean): Promise<void> {
    for (const id of this.#parked) if (isMeant(id)) this.#park(id, false)
    const connecting = this.connectAll()
    this.#changed()
    return connecting
  }

  /** Keeps a missing password or passphrase (`hop` 0 is the target itself), then connects with it. */
  async provideSecret(id: string, secret: string, hop = 0): Promise<void> {
    await this.#list.keepSecret(id, secret, hop)
    this.#park(id, false)
    if (this.#open.has(id)) this.#relink(this.#list.get(id))
    this.get(id)
    this.#changed()
  }

  answer(id: string, askId: string, answers: readonly string[] | null): void {
    this.#opened(id).link.answer(askId, answers)
  }

  /** Tries those once more that wait for a host key to be trusted. */
  retryUntrusted(): void {
    for (const [id, { link }] of this.#open) {
      const { state } = link
      const waits = state.state === 'failed' && state.error.code === 'ssh.hostKeyUnknown'
      if (waits && !this.#parked.has(id)) link.retryNow()
    }
  }

  /** Tries those once more that wait for a password or passphrase: the keychain has answered. */
  retrySecretless(): void {
    for (const saved of this.#list.all()) if (this.#waitsForSecret(saved.id)) this.#relink(saved)
    this.#changed()
  }

  /** The id of a saved connection that reaches the same engine the same way; null where none does. */
  savedAs(endpoint: Endpoint): string | null {
    return this.#list.savedAs(endpoint)
  }

  /** Tries a draft, or a saved connection by id; changes nothing; at most 10 s. */
  async test(what: { id: string } | ConnectionDraft, signal: AbortSignal): Promise<ConnectionTest> {
    if ('id' in what) {
      const saved = this.#list.get(what.id)
      const tested = await testConnection(saved.endpoint, this.#list.secretsOf(saved), this.#linkDeps, signal)
      const open = this.#open.get(what.id)
      if (open?.state.state === 'failed' && !this.#parked.has(what.id)) open.link.retryNow()
      return tested
    }
    const { endpoint, hops } = splitEndpoint(what.endpoint)
    const tested = await testConnection(endpoint, { hops }, this.#linkDeps, signal)
    const { swarmId } = tested
    const same = this.#list.all().find(({ id }) => swarmId !== null && this.#swarms.of(id) === swarmId)
    return same === undefined ? tested : { ...tested, savedAs: same.id }
  }

  /** Adds the demo swarm once and connects it; with another size the same demo starts anew. */
  async openDemo(size: { nodes?: number | undefined; services?: number | undefined }): Promise<Connection> {
    const endpoint = { kind: 'demo', nodes: size.nodes ?? 5, services: size.services ?? 12 } as const
    const existing = this.#list.all().find((saved) => saved.endpoint.kind === 'demo')
    const sized = size.nodes !== undefined || size.services !== undefined
    if (existing !== undefined && sized) await this.update(existing.id, { endpoint })
    const name = existing?.name ?? this.#list.freeName('Demo swarm')
    const id = existing?.id ?? (await this.add({ name, readOnly: false, endpoint })).id
    this.connect(id)
    return this.connection(id)
  }

  /** Every connection and its glance, again after each burst of changes. Connects them (see `connectAll`). */
  async *watch(signal: AbortSignal): AsyncGenerator<Array<{ connection: Connection; glance: LiveGlance }>> {
    void this.connectAll()
    for await (const _ of changesOf((listener) => this.onChange(listener), signal, 200)) {
      yield this.all().map((connection) => ({
        connection,
        glance: this.#glance(connection.id),
      }))
    }
  }

  /** Closes every link. */
  async close(): Promise<void> {
    this.#closed.abort()
    for (const open of this.#open.values()) this.#await(open.close())
    this.#listeners.clear()
    await Promise.all(this.#closing)
  }

  async #connectInTurn(id: string): Promise<void> {
    const release = await this.#turns.take(this.#closed.signal).catch(() => null)
    this.#waiting.delete(id)
    const open = this.#open.get(id)
    // Somebody may have removed, disconnected or opened it since.
    if (release !== null && open?.state.state === 'idle' && !this.#parked.has(id)) {
      const turn = AbortSignal.any([this.#closed.signal, AbortSignal.timeout(turnMs)])
      // What keeps it from connecting is in its state.
      await open.link
        .ready(turn)
        .then(() => open.feed.glanced(turn))
        .catch(() => {})
    }
    release?.()
  }

  #glance(id: string): LiveGlance {
    const glance = this.#opened(id).glance(id)
    const since = this.#waiting.get(id)
    if (since === undefined || glance.link.state !== 'idle') return glance
    return { ...glance, link: { state: 'connecting', since, step: 'Waiting for other clusters to connect' } }
  }

  #park(id: string, isParked: boolean): void {
    if (this.#parked.has(id) === isParked) return
    this.#saved.setDisconnected(id, isParked)
    if (!isParked) return void this.#parked.delete(id)
    this.#parked.add(id)
    this.#waiting.delete(id)
  }

  #opened(id: string): OpenCluster {
    const known = this.#open.get(id)
    if (known !== undefined) return known
    const saved = this.#list.get(id)
    const { name, endpoint } = saved
    const open = new OpenCluster(
      { name, endpoint, secrets: this.#list.secretsOf(saved) },
      {
        savedName: () => this.#managers()?.savedName(id) ?? null,
        couldLead: () => this.#managers()?.couldLead(id) ?? false,
        find: async (signal) => (await this.#managers()?.otherManager(id, signal)) ?? null,
        prepare: () => this.#managers()?.proveManagers(id),
        goneAddress: (signal) => this.goneAddress(id, signal),
      },
      this.#linkDeps,
      this.#swarms.of(id) !== null,
      this.#observers.recorder(id),
    )
    open.link.onState(() => this.#changed())
    open.feed.onChange(() => {
      this.#remember(id, open.feed)
      this.#changed()
    })
    this.#open.set(id, open)
    return open
  }

  #remember(id: string, feed: ClusterFeed): void {
    const swarmId = feed.state.info?.swarmId
    // A picture of an earlier way may be that of another swarm.
    if (!feed.fresh || swarmId === undefined) return
    try {
      this.#swarms.see(id, swarmId)
    } catch (error) {
      this.#linkDeps.log('warn', 'The swarm of a connection could not be saved', { error: String(error) })
    }
  }

  #relink(saved: SavedConnection): void {
    const open = this.#opened(saved.id)
    this.#await(open.relink(saved.endpoint, this.#list.secretsOf(saved)))
    if (!this.#parked.has(saved.id)) open.link.connect()
  }

  #await(closing: Promise<void>): void {
    const settled = closing.catch((error: unknown) => {
      this.#linkDeps.log('warn', 'A link did not close cleanly', { error: String(error) })
    })
    this.#closing.add(settled)
    void settled.finally(() => this.#closing.delete(settled))
  }

  #usesPassword(id: string): boolean {
    return hopsOf(this.#list.get(id).endpoint).some(({ auth }) => auth.kind === 'password')
  }

  #waitsForSecret(id: string): boolean {
    const state = this.#open.get(id)?.state
    const asked = state?.state === 'failed' ? state.error.code : null
    return asked === 'ssh.secretNeeded' || asked === 'ssh.passphraseNeeded'
  }

  #describe(saved: SavedConnection): Connection {
    const swarmId = this.#swarms.of(saved.id)
    return {
      ...saved,
      demo: saved.endpoint.kind === 'demo',
      address: addressOf(saved.endpoint),
      secrets: this.#waitsForSecret(saved.id) ? 'missing' : this.#list.secretState(saved),
      ...(swarmId === null ? {} : { swarmId }),
    }
  }

  #changed(): void {
    for (const listener of this.#listeners) listener()
  }
}
