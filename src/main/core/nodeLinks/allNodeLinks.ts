// Manages the node connections of all clusters.
import { isDeepStrictEqual } from 'node:util'
import { changesOf } from '../jobs/changesOf.ts'
import type { NodeLink } from '../../../shared/model/nodeLink.ts'
import type { Endpoint, SshHop } from '../../../shared/model/connection.ts'
import type { Engine } from '../docker/engine.ts'
import type { LinkDeps } from '../endpoints/linkDeps.ts'
import type { EndpointSecrets } from '../store/endpointSecrets.ts'
import type { Host, OpenHost } from '../hosts/host.ts'
import type { Store } from '../store/store.ts'
import { ConnectionLinks } from './connectionLinks.ts'
import type { KnownNode, NodeLinks, NodesSeen, OtherManager } from './nodeLinks.ts'
import type { PresentWay } from './nodeWays.ts'
import { nodeLinkTable, type NodeLinkTable } from './nodeLinkTable.ts'

export interface LinkedClusters {
  all(): ReadonlyArray<{ readonly id: string }>
  way(id: string): PresentWay
  picture(id: string): NodesSeen | null
  engine(id: string, signal: AbortSignal): Promise<Engine>
  onChange(listener: () => void): () => void
}

export class AllNodeLinks implements NodeLinks {
  readonly #clusters: LinkedClusters
  readonly #store: Pick<Store, 'database' | 'secrets'>
  readonly #openHost: OpenHost
  readonly #linkDeps: LinkDeps
  readonly #table: NodeLinkTable
  readonly #of = new Map<string, ConnectionLinks>()
  readonly #stopListening: () => void

  constructor(parts: {
    clusters: LinkedClusters
    store: Pick<Store, 'database' | 'secrets'>
    openHost: OpenHost
    linkDeps: LinkDeps
  }) {
    this.#clusters = parts.clusters
    this.#store = parts.store
    this.#openHost = parts.openHost
    this.#linkDeps = parts.linkDeps
    this.#table = nodeLinkTable(parts.store.database)
    this.#stopListening = parts.clusters.onChange(() => this.#follow())
  }

  async host(connectionId: string, nodeId: string, signal: AbortSignal): Promise<Host> {
    return this.#links(connectionId).host(nodeId, signal)
  }

  async hostUnlessRefused(connectionId: string, nodeId: string, signal: AbortSignal): Promise<Host> {
    return this.#links(connectionId).hostUnlessRefused(nodeId, signal)
  }

  async connectedHost(connectionId: string, signal: AbortSignal): Promise<Host> {
    signal.throwIfAborted()
    return this.#links(connectionId).connectedHost(signal)
  }

  /**
   * Returns the first fallback manager that responds, or null if none is known. Rejected credentials are not
   * retried. Throws `NoFallbackManagerError` if all of them fail.
   */
  async otherManager(connectionId: string, signal: AbortSignal): Promise<OtherManager | null> {
    return this.#links(connectionId).otherManager(signal)
  }

  /** Tests the routes to managers that have never been reached, so that they are ready for failover. */
  proveManagers(connectionId: string): void {
    this.#quietly(this.#links(connectionId).proveManagers())
  }

  /** Whether the other managers have quorum without the manager at the saved address. */
  couldLead(connectionId: string): boolean {
    return this.#links(connectionId).otherManagers().length >= 2
  }

  /** Returns the hostname of the manager at the saved address, or null if it has never been seen. */
  savedName(connectionId: string): string | null {
    return this.#links(connectionId).savedName()
  }

  async *watch(connectionId: string, signal: AbortSignal): AsyncGenerator<NodeLink[]> {
    const links = this.#links(connectionId)
    let shown: NodeLink[] | null = null
    for await (const _ of changesOf((listener) => links.onChange(listener), signal, 100)) {
      const now = await links.links()
      if (shown !== null && isDeepStrictEqual(now, shown)) continue
      shown = now
      yield now
    }
  }

  async test(
    connectionId: string,
    nodeId: string | undefined,
    signal: AbortSignal,
    mayAsk = false,
  ): Promise<NodeLink[]> {
    return this.#links(connectionId).test(nodeId, signal, mayAsk)
  }

  answer(connectionId: string, nodeId: string, askId: string, answers: readonly string[] | null): void {
    this.#links(connectionId).answer(nodeId, askId, answers)
  }

  /**
   * Connects to all ready nodes with the cluster connection's credentials and known host keys. Never prompts the
   * user or retries rejected credentials. The result appears in each node connection's state.
   */
  connectAll(connectionId: string): void {
    this.#quietly(this.#links(connectionId).connectAll())
  }

  async set(
    connectionId: string,
    nodeId: string,
    endpoint: Endpoint,
    signal: AbortSignal,
  ): Promise<NodeLink> {
    return this.#links(connectionId).set(nodeId, endpoint, signal)
  }

  async setLogin(
    connectionId: string,
    nodeId: string,
    login: SshHop,
    signal: AbortSignal,
  ): Promise<NodeLink> {
    return this.#links(connectionId).setLogin(nodeId, login, signal)
  }

  async clear(connectionId: string, nodeId: string): Promise<NodeLink> {
    return this.#links(connectionId).clear(nodeId)
  }

  async remember(
    connectionId: string,
    node: KnownNode,
    own: { readonly endpoint: Endpoint; readonly secrets: EndpointSecrets },
  ): Promise<void> {
    await this.#links(connectionId).remember(node, own)
  }

  known(connectionId: string): readonly KnownNode[] {
    return this.#links(connectionId).known()
  }

  retryUntrusted(): void {
    for (const links of this.#of.values()) this.#quietly(links.retryUntrusted())
  }

  async forget(connectionId: string): Promise<void> {
    const links = this.#of.get(connectionId)
    this.#of.delete(connectionId)
    this.#store.secrets.forgetFamily(`node:${connectionId}:`)
    await links?.close()
  }

  async close(): Promise<void> {
    this.#stopListening()
    await Promise.all([...this.#of.values()].map((links) => links.close()))
    this.#of.clear()
  }

  /** Errors: `connection.notFound`. */
  #links(connectionId: string): ConnectionLinks {
    this.#clusters.way(connectionId)
    const known = this.#of.get(connectionId)
    if (known) return known
    const clusters = this.#clusters
    const links = new ConnectionLinks({
      connectionId,
      table: this.#table,
      secrets: this.#store.secrets,
      openHost: this.#openHost,
      linkDeps: this.#linkDeps,
      way: () => clusters.way(connectionId),
      picture: () => clusters.picture(connectionId),
      engine: (signal) => clusters.engine(connectionId, signal),
    })
    this.#of.set(connectionId, links)
    this.#quietly(links.follow())
    return links
  }

  /** Updates the known nodes of active connections and cleans up after removed connections. */
  #follow(): void {
    const ids = new Set(this.#clusters.all().map(({ id }) => id))
    for (const id of this.#of.keys()) if (!ids.has(id)) this.#quietly(this.forget(id))
    for (const id of ids) {
      const known = this.#of.get(id)
      if (known) this.#quietly(known.follow())
      else if (this.#clusters.picture(id)?.synced) this.#links(id)
    }
  }

  #quietly(work: Promise<void>): void {
    work.catch((error: unknown) =>
      this.#linkDeps.log('warn', 'Failed to update the node connections', { error: String(error) }),
    )
  }
}
