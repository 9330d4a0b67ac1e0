// Manages the node connections of all clusters.
import { isDeepStrictEqual } from 'node:util'
import { watchChanges } from '../jobs/watchChanges.ts'
import type { NodeConnectionInfo } from '#shared/model/nodeConnection.ts'
import type { Endpoint, SshHop } from '#shared/model/connection.ts'
import type { Engine } from '../docker/engine.ts'
import type { TransportDeps } from '../dockerEndpoints/transportDeps.ts'
import type { EndpointSecrets } from '../store/endpointSecrets.ts'
import type { Host, OpenHost } from '../hosts/host.ts'
import type { Store } from '../store/store.ts'
import { ClusterNodeConnections } from './clusterNodeConnections.ts'
import type { KnownNode, NodeConnections, NodesSnapshot, FallbackManager } from './nodeConnections.ts'
import type { CurrentRoute } from './nodeRoutes.ts'
import { createNodeConnectionTable, type NodeConnectionTable } from './nodeConnectionTable.ts'
import type { RouteCandidate } from './routeCandidates.ts'

export interface LinkedClusters {
  all(): ReadonlyArray<{ readonly id: string }>
  route(id: string): CurrentRoute
  snapshot(id: string): NodesSnapshot | null
  engine(id: string, signal: AbortSignal): Promise<Engine>
  onChange(listener: () => void): () => void
}

export class AllNodeConnections implements NodeConnections {
  readonly #clusters: LinkedClusters
  readonly #store: Pick<Store, 'database' | 'secrets'>
  readonly #openHost: OpenHost
  readonly #transportDeps: TransportDeps
  readonly #table: NodeConnectionTable
  readonly #byConnection = new Map<string, ClusterNodeConnections>()
  readonly #stopListening: () => void

  constructor(deps: {
    clusters: LinkedClusters
    store: Pick<Store, 'database' | 'secrets'>
    openHost: OpenHost
    transportDeps: TransportDeps
  }) {
    this.#clusters = deps.clusters
    this.#store = deps.store
    this.#openHost = deps.openHost
    this.#transportDeps = deps.transportDeps
    this.#table = createNodeConnectionTable(deps.store.database)
    this.#stopListening = deps.clusters.onChange(() => this.#sync())
  }

  async host(connectionId: string, nodeId: string, signal: AbortSignal): Promise<Host> {
    return this.#getLinks(connectionId).host(nodeId, signal)
  }

  async route(connectionId: string, nodeId: string, signal: AbortSignal): Promise<RouteCandidate> {
    return this.#getLinks(connectionId).route(nodeId, signal)
  }

  /**
   * Lets the next use try a rejected login or a refused sudo again. Only for an action that limits its own
   * attempts, and never for a page or a periodic job.
   */
  forgetRefusals(connectionId: string, nodeId: string): void {
    this.#getLinks(connectionId).forgetRefusals(nodeId)
  }

  async connectedHost(connectionId: string, signal: AbortSignal): Promise<Host> {
    return this.pinConnectedHost(connectionId)(signal)
  }

  pinConnectedHost(connectionId: string): (signal: AbortSignal) => Promise<Host> {
    const { other } = this.#clusters.route(connectionId)
    return async (signal) => {
      signal.throwIfAborted()
      return this.#getLinks(connectionId).connectedHost(other, signal)
    }
  }

  /**
   * Connects to the other known managers for a failover, and returns the first that responds. Returns null if
   * there are no other managers, and throws `NoFallbackManagerError` if none responds.
   * Rejected credentials are not retried.
   */
  async otherManager(connectionId: string, signal: AbortSignal): Promise<FallbackManager | null> {
    return this.#getLinks(connectionId).failover.otherManager(signal)
  }

  /** Finds a working connection to each manager in advance, so that Swarmdeck can fail over to any manager. */
  verifyManagerRoutes(connectionId: string): void {
    this.#runInBackground(this.#getLinks(connectionId).verifyManagerRoutes())
  }

  /**
   * Whether the swarm would keep its quorum after losing the manager that the connection settings point to.
   */
  couldLead(connectionId: string): boolean {
    return this.#getLinks(connectionId).failover.otherManagers().length >= 2
  }

  /** Returns the hostname of the manager that the connection settings point to, or null if it is unknown. */
  savedName(connectionId: string): string | null {
    return this.#getLinks(connectionId).savedName()
  }

  savedNodeId(connectionId: string): string | null {
    return this.#getLinks(connectionId).savedNodeId()
  }

  async *watch(connectionId: string, signal: AbortSignal): AsyncGenerator<NodeConnectionInfo[]> {
    const links = this.#getLinks(connectionId)
    let previous: NodeConnectionInfo[] | null = null
    for await (const _ of watchChanges((listener) => links.onChange(listener), signal, 100)) {
      const current = await links.links()
      if (previous !== null && isDeepStrictEqual(current, previous)) continue
      previous = current
      yield current
    }
  }

  async test(
    connectionId: string,
    nodeId: string | undefined,
    signal: AbortSignal,
    canPrompt = false,
  ): Promise<NodeConnectionInfo[]> {
    return this.#getLinks(connectionId).test(nodeId, signal, canPrompt)
  }

  answer(connectionId: string, nodeId: string, askId: string, answers: readonly string[] | null): void {
    this.#getLinks(connectionId).answer(nodeId, askId, answers)
  }

  /**
   * Connects to all ready nodes with the cluster connection's credentials and known host keys. Never prompts
   * the user or retries rejected credentials. The result appears in each node connection's state.
   */
  connectAll(connectionId: string): void {
    this.#runInBackground(this.#getLinks(connectionId).connectAll())
  }

  async set(
    connectionId: string,
    nodeId: string,
    endpoint: Endpoint,
    signal: AbortSignal,
  ): Promise<NodeConnectionInfo> {
    return this.#getLinks(connectionId).set(nodeId, endpoint, signal)
  }

  async setLogin(
    connectionId: string,
    nodeId: string,
    login: SshHop,
    signal: AbortSignal,
  ): Promise<NodeConnectionInfo> {
    return this.#getLinks(connectionId).setLogin(nodeId, login, signal)
  }

  async clear(connectionId: string, nodeId: string): Promise<NodeConnectionInfo> {
    return this.#getLinks(connectionId).clear(nodeId)
  }

  async remember(
    connectionId: string,
    node: KnownNode,
    custom: { readonly endpoint: Endpoint; readonly secrets: EndpointSecrets },
  ): Promise<void> {
    await this.#getLinks(connectionId).remember(node, custom)
  }

  known(connectionId: string): readonly KnownNode[] {
    return this.#getLinks(connectionId).known()
  }

  retryUntrusted(): void {
    for (const links of this.#byConnection.values()) this.#runInBackground(links.retryUntrusted())
  }

  async forget(connectionId: string): Promise<void> {
    const links = this.#byConnection.get(connectionId)
    this.#byConnection.delete(connectionId)
    this.#store.secrets.forgetByPrefix(`node:${connectionId}:`)
    await links?.close()
  }

  async close(): Promise<void> {
    this.#stopListening()
    await Promise.all([...this.#byConnection.values()].map((links) => links.close()))
    this.#byConnection.clear()
  }

  /** Throws AppError `connection.notFound` if the cluster connection does not exist. */
  #getLinks(connectionId: string): ClusterNodeConnections {
    this.#clusters.route(connectionId)
    const existing = this.#byConnection.get(connectionId)
    if (existing) return existing
    const clusters = this.#clusters
    const links = new ClusterNodeConnections({
      connectionId,
      table: this.#table,
      secrets: this.#store.secrets,
      openHost: this.#openHost,
      transportDeps: this.#transportDeps,
      route: () => clusters.route(connectionId),
      snapshot: () => clusters.snapshot(connectionId),
      engine: (signal) => clusters.engine(connectionId, signal),
    })
    this.#byConnection.set(connectionId, links)
    this.#runInBackground(links.sync())
    return links
  }

  /** Updates the known nodes of active connections and cleans up after removed connections. */
  #sync(): void {
    const ids = new Set(this.#clusters.all().map(({ id }) => id))
    for (const id of this.#byConnection.keys()) if (!ids.has(id)) this.#runInBackground(this.forget(id))
    for (const id of ids) {
      const existing = this.#byConnection.get(id)
      if (existing) this.#runInBackground(existing.sync())
      else if (this.#clusters.snapshot(id)?.synced) this.#getLinks(id)
    }
  }

  #runInBackground(work: Promise<void>): void {
    work.catch((error: unknown) =>
      this.#transportDeps.log('warn', 'Failed to update the node connections', { error: String(error) }),
    )
  }
}
