// Manages all saved connections. Each open connection has a ClusterFeed that keeps its cluster state up to
// date. A connection opens on first use or through `connectAll`.
import { AppError } from '#shared/errors.ts'
import type {
  Connection,
  ConnectionDraft,
  ConnectionTest,
  Endpoint,
  LinkState,
} from '#shared/model/connection.ts'
import type { AdvertisedAddress, BrokenRoute, OverlayTest } from '#shared/model/setup/networkTest.ts'
import type { MountedShare } from '#shared/model/data/networkShare.ts'
import type { MonitoredSite } from '#shared/model/apps/site.ts'
import type { LostAddress } from '#shared/model/swarm/swarm.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { Host } from '../hosts/host.ts'
import { watchChanges } from '../jobs/watchChanges.ts'
import { ConnectionList, type ConnectionPatch } from './connectionList.ts'
import { addressOf } from '../dockerEndpoints/endpoint.ts'
import type { EngineConnection } from '../docker/connection/connection.ts'
import type { Engine } from '../docker/engine.ts'
import { FAILED_LOGIN_DELAY_MS, isFailedLogin } from '../jobs/retryPolicy.ts'
import { Semaphore } from '../jobs/semaphore.ts'
import type { Attempt, TransportDeps } from '../dockerEndpoints/transportDeps.ts'
import { testConnection } from '../docker/connection/testConnection.ts'
import type { FallbackManager } from '../nodeConnections/nodeConnections.ts'
import type { CurrentRoute } from '../nodeConnections/nodeRoutes.ts'
import { ClusterHandle, type Recorder } from './clusterHandle.ts'
import { fillMissingSecrets, listSavedHops, splitEndpoint } from '../store/endpointSecrets.ts'
import { getSshPool } from '../ssh/sshPool.ts'
import type { SavedConnection } from '../store/savedConnections.ts'
import type { Store } from '../store/store.ts'
import type { ClusterFeed } from './clusterFeed.ts'
import type { ClusterState, ServiceBackups } from './clusterState.ts'
import type { LiveSummary } from './health/clusterSummary.ts'
import type { DataFacts } from './health/dataFacts.ts'
import type { MonitorResult } from './health/resourcePressure.ts'
import { savedDataHistories } from './recordDataHistory.ts'

export interface Cluster {
  readonly connection: Connection
  readonly feed: ClusterFeed
}

/** Finds the other managers of a swarm, so that a connection can fail over if its saved manager is down. */
export interface ManagerFinder {
  known(connectionId: string): readonly unknown[]
  savedName(connectionId: string): string | null
  couldLead(connectionId: string): boolean
  otherManager(connectionId: string, signal: AbortSignal): Promise<FallbackManager | null>
  verifyManagerRoutes(connectionId: string): void
  connectedHost(connectionId: string, signal: AbortSignal): Promise<Host>
  host(connectionId: string, nodeId: string, signal: AbortSignal): Promise<Host>
}

/** The minimum delay between connection attempts after a permanent failure, such as a changed host key. */
const RETRY_ON_USE_MS = 15_000
/** Timeout for reading a host's addresses. */
const ADDRESS_TIMEOUT_MS = 8_000
/** Limited because clusters may share a jump host, and sshd drops logins beyond its MaxStartups limit. */
const MAX_PARALLEL_CONNECTS = 4
/** After this long, a slow connection attempt no longer counts toward MAX_PARALLEL_CONNECTS. */
const CONNECT_SLOT_MS = 3_000

/** Hooks that features attach to open clusters. */
export interface ClusterObservers {
  /** See `FeedOptions.isOneShot`. */
  readonly isOneShot?: boolean
  readonly onlyStack?: string | undefined
  /** Connections that were started before the backend had loaded, by ID. */
  readonly earlyConnections?: ReadonlyMap<string, EngineConnection>
  /** Returns the recorder for a cluster's activity, or null to disable recording. */
  recorder(connectionId: string): Recorder | null
  /**
   * Returns the manager's advertised IP address if the host no longer has that address. Otherwise returns null.
   */
  goneAddress(engine: Engine, host: Pick<Host, 'shell'>, signal: AbortSignal): Promise<LostAddress | null>
}
const noObservers: ClusterObservers = { recorder: () => null, goneAddress: async () => null }

/** Manages all cluster connections. Methods throw AppError `connection.notFound` for an unknown connection ID. */
export class Clusters {
  readonly #list: ConnectionList
  readonly #swarms: Store['swarms']
  readonly #database: Store['database']
  readonly #transportDeps: TransportDeps
  readonly #managers: () => ManagerFinder | null
  readonly #observers: ClusterObservers
  readonly #open = new Map<string, ClusterHandle>()
  readonly #saved: Store['connections']
  /** Connections that the user disconnected. They stay closed until the user connects them, even after a restart. */
  readonly #disconnected: Set<string>
  readonly #connectSlots = new Semaphore(MAX_PARALLEL_CONNECTS)
  /** The ISO time at which `connectAll` queued each connection, by connection ID. */
  readonly #queuedAt = new Map<string, string>()
  readonly #closed = new AbortController()
  readonly #listeners = new Set<() => void>()
  readonly #closing = new Set<Promise<void>>()

  /** @param managers enables failover to other managers. Without it, only the saved manager is ever used. */
  constructor(
    store: Pick<Store, 'connections' | 'secrets' | 'swarms' | 'database'>,
    transportDeps: TransportDeps,
    managers: () => ManagerFinder | null = () => null,
    observers: ClusterObservers = noObservers,
  ) {
    this.#observers = observers
    this.#managers = managers
    this.#list = new ConnectionList(store)
    this.#saved = store.connections
    this.#disconnected = new Set(store.connections.disconnected())
    this.#swarms = store.swarms
    this.#database = store.database
    this.#transportDeps = transportDeps
  }

  /** All saved connections, in the order they were added. */
  all(): Connection[] {
    return this.#list.all().map((saved) => this.#describe(saved))
  }

  connection(id: string): Connection {
    return this.#describe(this.#list.get(id))
  }

  /** Starts connecting on first use, unless the user disconnected the cluster. */
  get(id: string): Cluster {
    const { link, feed } = this.#getOrOpen(id)
    // Connect only from idle. A failed connection has its own retry schedule or needs user input.
    if (!this.#disconnected.has(id) && link.state.state === 'idle') link.connect()
    feed.demand()
    return { connection: this.connection(id), feed }
  }

  /**
   * Connects if needed, and waits up to 10 s.
   * @throws AppError `connection.notConnected` if the user disconnected the cluster
   * @throws the connection error if connecting fails
   */
  async engine(id: string, signal: AbortSignal): Promise<Engine> {
    const { link } = this.#getOrOpen(id)
    if (this.#disconnected.has(id)) {
      throw new AppError('connection.notConnected', `${this.#list.get(id).name} is disconnected.`)
    }
    const { state } = link
    // Without a cooldown, every request to a failed connection would trigger another login attempt.
    if (state.state === 'failed' && state.nextTryAt === null) {
      const cooldownMs = isFailedLogin(state.error) ? FAILED_LOGIN_DELAY_MS : RETRY_ON_USE_MS
      if (Date.now() - Date.parse(state.since) < cooldownMs) throw AppError.fromData(state.error)
    }
    return link.ready(signal)
  }

  /** Describes how a connection reaches Docker. The result has secrets and must not leave the main process. */
  route(id: string): CurrentRoute {
    const saved = this.#list.get(id)
    const open = this.#open.get(id)
    return {
      endpoint: saved.endpoint,
      secrets: this.#list.secretsOf(saved),
      parked: this.#disconnected.has(id),
      nodeId: open?.savedNode ?? null,
      isConfirmed: open?.feed.fresh === true && open.link.other === null,
      other: open?.link.other ?? null,
    }
  }

  /** Returns the current cluster state without connecting, or null if the connection has not been opened. */
  snapshot(id: string): ClusterState | null {
    return this.#open.get(id)?.feed.state ?? null
  }

  /** Like `snapshot`, but if only some tasks are loaded, it starts loading the rest and returns null. */
  fullSnapshot(id: string): ClusterState | null {
    const feed = this.#open.get(id)?.feed
    if (feed?.state.partial !== true) return feed?.state ?? null
    feed.loadAllTasks()
    return null
  }

  /** Whether the cluster is unreachable because this computer is offline. Does not connect. */
  isOffline(id: string): boolean {
    return this.#open.get(id)?.isOffline ?? false
  }

  /** Does not connect. `link` stays `failed` during automatic retries. */
  linkFacts(id: string): { link: LinkState; isFresh: boolean; isDisconnected: boolean } {
    const { displayedState, feed } = this.#getOrOpen(id)
    return { link: displayedState, isFresh: feed.fresh, isDisconnected: this.#disconnected.has(id) }
  }

  /** See `ClusterFeed.followNode`. Does not connect. */
  async followNode(id: string, nodeId: string, engine: Engine, signal: AbortSignal): Promise<void> {
    await this.#open.get(id)?.feed.followNode(nodeId, engine, signal)
  }

  setPressures(id: string, pressures: readonly MonitorResult[]): void {
    this.#open.get(id)?.feed.setCheckResults({ pressures })
  }

  setBackups(id: string, backups: ServiceBackups | null, outdatedBackups?: readonly string[]): void {
    this.#open.get(id)?.feed.setCheckResults({ backups, outdatedBackups })
  }

  setShares(id: string, shares: readonly MountedShare[], hasAllShares: boolean): void {
    this.#open.get(id)?.feed.setCheckResults({ shares, hasAllShares })
  }

  setSplitShares(id: string, splitShares: NonNullable<ClusterState['splitShares']>): void {
    this.#open.get(id)?.feed.setCheckResults({ splitShares })
  }

  setDataFacts(id: string, changes: Partial<DataFacts>): void {
    this.#open.get(id)?.feed.setDataFacts(changes)
  }

  setSites(id: string, sites: readonly MonitoredSite[]): void {
    this.#open.get(id)?.feed.setCheckResults({ sites })
  }

  setHostAccessFailures(
    id: string,
    hostAccessFailures: NonNullable<ClusterState['hostAccessFailures']>,
  ): void {
    this.#open.get(id)?.feed.setCheckResults({ hostAccessFailures })
  }

  setBrokenRoutes(
    id: string,
    routes: readonly BrokenRoute[],
    overlayTest: OverlayTest | null,
    movedNodes: readonly AdvertisedAddress[],
  ): void {
    this.#open.get(id)?.feed.setCheckResults({ brokenRoutes: routes, overlayTest, movedNodes })
  }

  /**
   * Returns the manager's advertised IP address if the host no longer has that address. Returns null if the
   * host still has the address or if the check cannot run.
   */
  async goneAddress(id: string, signal: AbortSignal): Promise<LostAddress | null> {
    const managers = this.#managers()
    const { endpoint } = this.#list.get(id)
    if (managers === null || endpoint.kind === 'demo' || endpoint.kind === 'tls') return null
    const timeoutSignal = withTimeout(signal, ADDRESS_TIMEOUT_MS)
    try {
      const host = await managers.connectedHost(id, timeoutSignal)
      return await this.#observers.goneAddress(await this.engine(id, timeoutSignal), host, timeoutSignal)
    } catch (error) {
      signal.throwIfAborted()
      this.#transportDeps.log('info', 'The addresses of a manager could not be read', {
        error: String(error),
      })
      return null
    }
  }

  /** Lists other saved connections to the same swarm without opening them. `engine` is null if disconnected. */
  findOtherConnections(
    id: string,
    swarmId: string,
  ): Array<{ readonly name: string; readonly engine: Engine | null }> {
    const others = this.#list.all().filter((each) => each.id !== id && this.#swarms.get(each.id) === swarmId)
    return others.map((other) => {
      const open = this.#open.get(other.id)
      return { name: other.name, engine: open?.state.state === 'connected' ? open.link.engine() : null }
    })
  }

  /** Fires when the list, a connection or a cluster state changes. Returns an unsubscribe function. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /**
   * Saves a new connection without opening it.
   * @throws AppError `input.invalid` if the name is taken, `store.failed` if saving fails
   */
  async add(draft: ConnectionDraft): Promise<Connection> {
    const saved = await this.#list.add(draft)
    this.#notifyListeners()
    return this.#describe(saved)
  }

  /** Reconnects an open connection if its endpoint or secrets changed. */
  async update(id: string, patch: ConnectionPatch): Promise<Connection> {
    const { saved, moved: needsReconnect } = await this.#list.change(id, patch)
    if (needsReconnect) this.#swarms.forget(id)
    if (needsReconnect && this.#open.has(id)) this.#reconnect(saved)
    this.#notifyListeners()
    return this.#describe(saved)
  }

  /** Saves another manager of the same swarm as the connection's address, and reconnects. */
  async saveManager(id: string, { endpoint, secrets }: FallbackManager): Promise<void> {
    this.#reconnect((await this.#list.change(id, { endpoint }, secrets)).saved)
    this.#notifyListeners()
  }

  /**
   * Closes the connection and deletes it along with its secrets.
   * @param onDeleted called before any listener can see the removal, so that it can write the audit log
   */
  async remove(id: string, onDeleted?: () => void): Promise<void> {
    this.#list.remove(id)
    onDeleted?.()
    const open = this.#open.get(id)
    this.#open.delete(id)
    this.#disconnected.delete(id)
    if (open !== undefined) this.#trackClose(open.close())
    savedDataHistories(this.#database, id).write(null)
    await Promise.all(this.#closing)
    this.#notifyListeners()
  }

  connect(id: string): void {
    this.#setDisconnected(id, false)
    const { link } = this.#getOrOpen(id)
    link.retryNow()
    this.#notifyListeners()
  }

  async disconnect(id: string): Promise<void> {
    const { link } = this.#getOrOpen(id)
    this.#setDisconnected(id, true)
    await link.disconnect()
    getSshPool(this.#transportDeps).forgetLogins(this.#list.get(id).endpoint)
    this.#notifyListeners()
  }

  /** Connects all clusters that the user has not disconnected, a few at a time. Resolves once all were tried. */
  async connectAll(): Promise<void> {
    const toConnect = this.#list.all().filter(({ id }) => {
      const shouldConnect = !this.#disconnected.has(id) && this.#getOrOpen(id).state.state === 'idle'
      return shouldConnect && !this.#queuedAt.has(id)
    })
    for (const { id } of toConnect) this.#queuedAt.set(id, new Date().toISOString())
    await Promise.all(toConnect.map(({ id }) => this.#connectQueued(id)))
  }

  /**
   * Like `connectAll`, but also connects a cluster that the user disconnected if `shouldConnect` returns true
   * for it.
   */
  connectIncludingDisconnected(shouldConnect: (id: string) => boolean): Promise<void> {
    for (const id of this.#disconnected) if (shouldConnect(id)) this.#setDisconnected(id, false)
    const connecting = this.connectAll()
    this.#notifyListeners()
    return connecting
  }

  /** Saves a missing password or passphrase (`hop` 0 is the target itself), then connects with it. */
  async provideSecret(id: string, secret: string, hop = 0): Promise<void> {
    await this.#list.saveSecret(id, secret, hop)
    this.#setDisconnected(id, false)
    if (this.#open.has(id)) this.#reconnect(this.#list.get(id))
    this.get(id)
    this.#notifyListeners()
  }

  answer(id: string, askId: string, answers: readonly string[] | null): void {
    this.#getOrOpen(id).link.answer(askId, answers)
  }

  /** Retries the connections that are waiting for a host key to be trusted. */
  retryUntrusted(): void {
    for (const [id, { link }] of this.#open) {
      const { state } = link
      const needsTrust = state.state === 'failed' && state.error.code === 'ssh.hostKeyUnknown'
      if (needsTrust && !this.#disconnected.has(id)) link.retryNow()
    }
  }

  /** Retries the connections that lack a password or passphrase. Call it once the keychain is available. */
  retryMissingSecrets(): void {
    for (const saved of this.#list.all()) if (this.#waitsForSecret(saved.id)) this.#reconnect(saved)
    this.#notifyListeners()
  }

  /** Returns the ID of a saved connection that has the same engine and user as `endpoint`, or null. */
  savedAs(endpoint: Endpoint): string | null {
    return this.#list.savedAs(endpoint)
  }

  /** Tests a draft or a saved connection without saving anything. */
  async test(
    target: { id: string } | (ConnectionDraft & { editedId?: string | undefined }),
    signal: AbortSignal,
    onStep?: Attempt['onStep'],
  ): Promise<ConnectionTest> {
    if ('id' in target) {
      const saved = this.#list.get(target.id)
      const result = await testConnection(
        saved.endpoint,
        this.#list.secretsOf(saved),
        this.#transportDeps,
        signal,
        onStep,
      )
      const open = this.#open.get(target.id)
      if (open?.state.state === 'failed' && !this.#disconnected.has(target.id)) open.link.retryNow()
      return result
    }
    const { endpoint, ...entered } = splitEndpoint(target.endpoint)
    const edited = target.editedId === undefined ? [] : [this.route(target.editedId)]
    const { hops } = fillMissingSecrets(endpoint, entered, edited)
    const result = await testConnection(endpoint, { hops }, this.#transportDeps, signal, onStep)
    const { swarmId } = result
    const duplicate = this.#list.all().find(({ id }) => swarmId !== null && this.#swarms.get(id) === swarmId)
    return duplicate === undefined ? result : { ...result, savedAs: duplicate.id }
  }

  /**
   * Adds the demo swarm if needed and connects to it. If the demo is running with a different size, it is
   * restarted.
   */
  async openDemo(size: { nodes?: number | undefined; services?: number | undefined }): Promise<Connection> {
    const endpoint = { kind: 'demo', nodes: size.nodes ?? 5, services: size.services ?? 15 } as const
    const existing = this.#list.all().find((saved) => saved.endpoint.kind === 'demo')
    const hasSize = size.nodes !== undefined || size.services !== undefined
    if (existing !== undefined && hasSize) await this.update(existing.id, { endpoint })
    const name = existing?.name ?? this.#list.findFreeName('Demo swarm')
    const id = existing?.id ?? (await this.add({ name, readOnly: false, endpoint })).id
    this.connect(id)
    return this.connection(id)
  }

  /** Yields all connections with their summaries after each burst of changes. Also calls `connectAll`. */
  async *watch(
    signal: AbortSignal,
    subscribe = (listener: () => void) => this.onChange(listener),
  ): AsyncGenerator<Array<{ connection: Connection; glance: LiveSummary }>> {
    void this.connectAll()
    for await (const _ of watchChanges(subscribe, signal, 200)) {
      yield this.all().map((connection) => ({
        connection,
        glance: this.#summarize(connection.id),
      }))
    }
  }

  async close(): Promise<void> {
    this.#closed.abort()
    for (const open of this.#open.values()) this.#trackClose(open.close())
    this.#listeners.clear()
    await Promise.all(this.#closing)
  }

  async #connectQueued(id: string): Promise<void> {
    const release = await this.#connectSlots.acquire(this.#closed.signal).catch(() => null)
    this.#queuedAt.delete(id)
    const open = this.#open.get(id)
    // The connection may have been removed, disconnected or opened while it was queued.
    if (release !== null && open?.state.state === 'idle' && !this.#disconnected.has(id)) {
      const slotSignal = withTimeout(this.#closed.signal, CONNECT_SLOT_MS)
      // Errors are reported through the connection state.
      await open.link
        .ready(slotSignal)
        .then(() => open.feed.partiallySynced(slotSignal))
        .catch(() => {})
    }
    release?.()
  }

  #summarize(id: string): LiveSummary {
    const summary = this.#getOrOpen(id).summary(id)
    const since = this.#queuedAt.get(id)
    if (since === undefined || summary.link.state !== 'idle') return summary
    return { ...summary, link: { state: 'connecting', since, step: 'Waiting for other clusters to connect' } }
  }

  #setDisconnected(id: string, isDisconnected: boolean): void {
    if (this.#disconnected.has(id) === isDisconnected) return
    this.#saved.setDisconnected(id, isDisconnected)
    if (!isDisconnected) return void this.#disconnected.delete(id)
    this.#disconnected.add(id)
    this.#queuedAt.delete(id)
  }

  #getOrOpen(id: string): ClusterHandle {
    const existing = this.#open.get(id)
    if (existing !== undefined) return existing
    const saved = this.#list.get(id)
    const { endpoint } = saved
    const open = new ClusterHandle(
      { endpoint, secrets: this.#list.secretsOf(saved), started: this.#observers.earlyConnections?.get(id) },
      {
        savedName: () => this.#managers()?.savedName(id) ?? addressOf(this.#list.get(id).endpoint),
        couldLead: () => this.#managers()?.couldLead(id) ?? false,
        find: async (signal) => (await this.#managers()?.otherManager(id, signal)) ?? null,
        prepare: () => this.#managers()?.verifyManagerRoutes(id),
        goneAddress: (signal) => this.goneAddress(id, signal),
      },
      this.#transportDeps,
      this.#swarms.get(id) !== null,
      this.#observers.recorder(id),
      {
        isOneShot: this.#observers.isOneShot === true,
        onlyStack: this.#observers.onlyStack,
        countKnownNodes: () => this.#managers()?.known(id).length ?? 0,
        nodeHost: async (nodeId, signal) => {
          const host = await this.#managers()?.host(id, nodeId, signal)
          if (host === undefined) throw new AppError('connection.notConnected', 'The node is not connected.')
          return host
        },
        histories: endpoint.kind === 'demo' ? null : savedDataHistories(this.#database, id),
      },
    )
    open.link.onState(() => this.#notifyListeners())
    open.feed.onChange(() => {
      this.#saveSwarmId(id, open.feed)
      this.#notifyListeners()
    })
    this.#open.set(id, open)
    return open
  }

  #saveSwarmId(id: string, feed: ClusterFeed): void {
    const swarmId = feed.state.info?.swarmId
    // Wait for a fresh sync. If the endpoint was edited, the old state may belong to a different swarm.
    if (!feed.fresh || swarmId === undefined) return
    try {
      this.#swarms.record(id, swarmId)
    } catch (error) {
      this.#transportDeps.log('warn', 'The connection’s swarm ID could not be saved', {
        error: String(error),
      })
    }
  }

  #reconnect(saved: SavedConnection): void {
    const open = this.#getOrOpen(saved.id)
    this.#trackClose(open.relink(saved.endpoint, this.#list.secretsOf(saved)))
    if (!this.#disconnected.has(saved.id)) open.link.connect()
  }

  #trackClose(closing: Promise<void>): void {
    const settled = closing.catch((error: unknown) => {
      this.#transportDeps.log('warn', 'A connection did not close cleanly', { error: String(error) })
    })
    this.#closing.add(settled)
    void settled.finally(() => this.#closing.delete(settled))
  }

  #waitsForSecret(id: string): boolean {
    const state = this.#open.get(id)?.state
    const code = state?.state === 'failed' ? state.error.code : null
    return code === 'ssh.secretNeeded' || code === 'ssh.passphraseNeeded'
  }

  #describe(saved: SavedConnection): Connection {
    const swarmId = this.#swarms.get(saved.id)
    return {
      ...saved,
      demo: saved.endpoint.kind === 'demo',
      address: addressOf(saved.endpoint),
      secrets: this.#waitsForSecret(saved.id) ? 'missing' : this.#list.secretState(saved),
      savedSecrets: listSavedHops(this.#list.secretsOf(saved)),
      ...(swarmId === null ? {} : { swarmId }),
    }
  }

  #notifyListeners(): void {
    for (const listener of this.#listeners) listener()
  }
}
