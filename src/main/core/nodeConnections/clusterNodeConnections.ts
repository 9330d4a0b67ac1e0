// Manages the connections to the nodes of one cluster. A route is one method of connecting to a node, such as
// direct SSH or SSH through a manager.
import { AppError } from '#shared/errors.ts'
import { isLive, type Endpoint, type SshHop } from '#shared/model/connection.ts'
import type { NodeConnectionInfo, NodeConnectionState } from '#shared/model/nodeConnection.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import type { Engine } from '../docker/engine.ts'
import { getEndpointKey } from '../dockerEndpoints/endpointKey.ts'
import type { TransportDeps } from '../dockerEndpoints/transportDeps.ts'
import { type EndpointSecrets, fillMissingSecrets, hopsOf, splitEndpoint } from '../store/endpointSecrets.ts'
import { hostAddress } from '../hosts/address.ts'
import type { Host, OpenHost } from '../hosts/host.ts'
import { Semaphore } from '../jobs/semaphore.ts'
import { getSshPool } from '../ssh/sshPool.ts'
import type { Secrets } from '../store/secrets.ts'
import { inspectNode } from './inspectNode.ts'
import { KnownNodes } from './knownNodes.ts'
import type { KnownNode, NodesSnapshot, FallbackManager } from './nodeConnections.ts'
import type { NodeConnectionRow, NodeConnectionTable } from './nodeConnectionTable.ts'
import { NodeRoutes, type CurrentRoute } from './nodeRoutes.ts'
import type { RouteCandidate } from './routeCandidates.ts'
import { NodeConnection } from './nodeConnection.ts'
import { connectToNode, type ReachNodeDeps } from './connectToNode.ts'
import { CustomRoutes } from './customRoutes.ts'
import { simulatedHost } from './simulatedHost.ts'
import { isFailedLogin } from '../jobs/retryPolicy.ts'
import { FailoverSearch } from './failoverSearch.ts'

export interface ClusterNodeConnectionsDeps {
  readonly connectionId: string
  readonly table: NodeConnectionTable
  readonly secrets: Secrets
  readonly openHost: OpenHost
  readonly transportDeps: TransportDeps
  /**
   * Returns the cluster's current endpoint and secrets. Throws AppError `connection.notFound` if it has been removed.
   */
  route(): CurrentRoute
  snapshot(): NodesSnapshot | null
  readonly engine: (signal: AbortSignal) => Promise<Engine>
}

const MAX_CONCURRENT_NODES = 12
const BACKGROUND_TEST_TIMEOUT_MS = 60_000
/** Without this delay, background work uses up the node's `ConnectionBudget`, and the user has to wait. */
const UNKNOWN_KEY_RETRY_MS = 20_000

type FailedState = Extract<NodeConnectionState, { state: 'failed' }>

export class ClusterNodeConnections {
  readonly failover: FailoverSearch
  readonly #deps: ClusterNodeConnectionsDeps
  readonly #knownNodes: KnownNodes
  readonly #customRoutes: CustomRoutes
  readonly #routes: NodeRoutes
  readonly #simulatedNodeIds = new Set<string>()
  readonly #nodes = new Map<string, NodeConnection>()
  readonly #listeners = new Set<() => void>()
  readonly #slots = new Semaphore(MAX_CONCURRENT_NODES)
  #cachedSavedHost: Host | null = null
  #lastNodes: NodesSnapshot['nodes'] | null = null
  /** Nodes that were not ready in the last snapshot. */
  #notReady: ReadonlySet<string> = new Set()
  #keyTrustedAt = 0
  /** Outlasts the node's removal from the swarm. */
  #lastSavedNodeId: string | null = null

  constructor(deps: ClusterNodeConnectionsDeps) {
    this.#deps = deps
    this.#knownNodes = new KnownNodes(deps.connectionId, deps.table)
    this.#customRoutes = new CustomRoutes(deps.connectionId, this.#knownNodes, deps.secrets, () =>
      deps.route(),
    )
    this.#routes = new NodeRoutes({
      transportDeps: deps.transportDeps,
      route: () => deps.route(),
      connected: () => this.savedNodeId(),
      customRoutes: this.#customRoutes,
    })
    this.failover = new FailoverSearch({
      knownNodes: this.#knownNodes,
      routes: this.#routes,
      openHost: deps.openHost,
      savedNodeId: () => this.savedNodeId(),
      getState: (nodeId) => this.#nodes.get(nodeId)?.state,
      host: (nodeId, signal) => this.host(nodeId, signal),
      route: (nodeId, signal) => this.route(nodeId, signal),
    })
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  known(): readonly KnownNode[] {
    return this.#knownNodes.all().map(({ nodeId, hostname, address, manager, way }) => ({
      nodeId,
      hostname,
      address,
      manager,
      ...(way === 'connection' ? { connected: true } : {}),
    }))
  }

  /**
   * Call this when the cluster state or endpoint changes, and when the user disconnects or reconnects. The node
   * list is updated synchronously. The promise resolves once obsolete connections to nodes are closed.
   */
  async sync(): Promise<void> {
    const closing: Array<Promise<void>> = []
    const hasEndpointChanged = this.#routes.hasEndpointChanged()
    if (hasEndpointChanged) this.#knownNodes.clearRoutes()
    this.#lastSavedNodeId = hasEndpointChanged ? null : this.savedNodeId()
    const { parked } = this.#deps.route()
    for (const { candidate } of parked ? this.#nodes.values() : [])
      if (candidate) getSshPool(this.#deps.transportDeps).forgetLogins(candidate.endpoint)
    if (hasEndpointChanged || parked) closing.push(this.#dropAll())
    const snapshot = this.#deps.snapshot()
    if (isLive(snapshot)) closing.push(...this.#applySnapshot(snapshot), ...this.#retryRecovered(snapshot))
    await Promise.all(closing)
  }

  /** Sorted by hostname. */
  links(): Promise<NodeConnectionInfo[]> {
    return this.#describe(this.#knownNodes.all())
  }

  async link(node: string): Promise<NodeConnectionInfo> {
    const row = this.#knownNodes.get(node)
    const [link] = await this.#describe([row])
    if (!link) throw new AppError('internal', `No connection details are available for ${row.hostname}.`)
    return link
  }

  async host(node: string, signal: AbortSignal): Promise<Host> {
    const { nodeId, way, own } = this.#knownNodes.get(node)
    const { nodeId: saved, endpoint, isConfirmed } = this.#deps.route()
    // The cluster connection shares the manager's SSH login, and keeps checking its identity.
    const isShared = way === 'connection' && nodeId === saved && endpoint.kind === 'ssh' && !own
    // The window shows each node's latency and Docker version, so it must connect to the node once.
    const isTested = this.#deps.transportDeps.isOneShot || this.#nodes.get(nodeId)?.state.state === 'ready'
    if (isShared && isConfirmed && isTested && !this.#simulatedNodeIds.has(nodeId))
      return this.#getSavedHost()
    return this.#connect(nodeId, signal)
  }

  async #connect(nodeId: string, signal: AbortSignal): Promise<Host> {
    this.#assertNotDisconnected()
    const connection = this.#getNodeConnection(nodeId)
    const { state } = connection
    if (state.state === 'failed' && this.#isKeyStillUnknown(state)) throw AppError.fromData(state.error)
    return connection.host(signal)
  }

  /** Connects to a node, and returns the endpoint and secrets that worked. */
  async route(node: string, signal: AbortSignal): Promise<RouteCandidate> {
    const { nodeId, hostname } = this.#knownNodes.get(node)
    await this.#connect(nodeId, signal)
    const route = this.#nodes.get(nodeId)?.candidate
    if (!route) throw new AppError('link.lost', `The connection to ${hostname} was closed.`)
    return route
  }

  forgetRefusals(node: string): void {
    this.#nodes.get(this.#knownNodes.get(node).nodeId)?.forgetRefusals()
  }

  #isKeyStillUnknown({ error, testedAt }: FailedState): boolean {
    const outdatedAt = Math.max(this.#keyTrustedAt, Date.now() - UNKNOWN_KEY_RETRY_MS)
    return error.code === 'ssh.hostKeyUnknown' && Date.parse(testedAt) > outdatedAt
  }

  /** @param fallback the manager that the connection has failed over to, or null to use the saved address */
  async connectedHost(fallback: FallbackManager | null, signal: AbortSignal): Promise<Host> {
    if (fallback !== null) return this.host(fallback.nodeId, signal)
    // The cluster connection uses the same login, and decides when to try it again.
    const link = this.#deps.snapshot()?.link
    if (link?.state === 'failed' && isFailedLogin(link.error)) throw AppError.fromData(link.error)
    return this.#getSavedHost()
  }

  /**
   * Finds a working connection to each manager before it is needed, so that Swarmdeck can fail over to any
   * manager.
   */
  async verifyManagerRoutes(): Promise<void> {
    const unverified = this.#knownNodes.all().filter(({ manager, way }) => manager && way === null)
    for (const { nodeId } of unverified) {
      if (this.#nodes.has(nodeId)) continue
      // The error can be ignored here, because the node's connection state already records it.
      await this.host(nodeId, abortAfter(BACKGROUND_TEST_TIMEOUT_MS)).catch(() => {})
    }
  }

  /**
   * Returns the hostname of the node that the connection settings point to, or null if that node is unknown.
   */
  savedName(): string | null {
    const saved = this.savedNodeId()
    return (saved !== null && this.#knownNodes.find(saved)?.hostname) || null
  }

  /**
   * Returns the ID of the node that the connection settings point to, even while a fallback manager is in
   * use.
   */
  savedNodeId(): string | null {
    const { nodeId, endpoint } = this.#deps.route()
    // Setup saves a custom endpoint for each node, so none of its nodes is recorded as `connected`.
    const findByEndpoint = () =>
      this.#knownNodes
        .all()
        .find(({ own }) => own !== null && getEndpointKey(own) === getEndpointKey(endpoint))
    return nodeId ?? this.#knownNodes.connected ?? findByEndpoint()?.nodeId ?? this.#lastSavedNodeId
  }

  #getSavedHost(): Host {
    this.#assertNotDisconnected()
    const { endpoint, secrets } = this.#deps.route()
    this.#cachedSavedHost ??=
      endpoint.kind === 'demo'
        ? simulatedHost(hostAddress(endpoint), null, this.#deps.engine)
        : this.#deps.openHost(endpoint, secrets)
    return this.#cachedSavedHost
  }

  async test(
    node: string | undefined,
    signal: AbortSignal,
    canPrompt: boolean,
  ): Promise<NodeConnectionInfo[]> {
    this.#assertNotDisconnected()
    const rows = node === undefined ? this.#knownNodes.all() : [this.#knownNodes.get(node)]
    await Promise.all(
      rows.map(async ({ nodeId }) => {
        const release = await this.#slots.acquire(signal)
        try {
          const one = this.#getNodeConnection(nodeId)
          one.forgetRefusals()
          await (canPrompt ? one.runInteractive(() => one.test(signal)) : one.test(signal))
        } finally {
          release()
        }
      }),
    )
    return this.#describe(rows.flatMap(({ nodeId }) => this.#knownNodes.find(nodeId) ?? []))
  }

  answer(node: string, askId: string, answers: readonly string[] | null): void {
    this.#nodes.get(this.#knownNodes.get(node).nodeId)?.answer(askId, answers)
  }

  /**
   * Connects to all ready nodes that are not connected yet. Never prompts the user, and never retries
   * credentials that were rejected.
   */
  async connectAll(): Promise<void> {
    for (const [nodeId, node] of this.#nodes) {
      if (node.refusal === null) continue
      // These logins can now reuse the cluster connection's SSH sessions.
      const needsJumpSecret =
        node.refusal.code !== 'ssh.authFailed' && Number(node.refusal.details?.['hop']) > 0
      if (needsJumpSecret || nodeId === this.#deps.route().nodeId) node.forgetRefusals()
    }
    const needsConnection = (nodeId: string): boolean => {
      const state = this.#nodes.get(nodeId)?.state
      if (this.#simulatedNodeIds.has(nodeId) || this.#knownNodes.find(nodeId) === null) return false
      return state === undefined || state.state === 'untested' || state.state === 'failed'
    }
    const nodes = [...(this.#deps.snapshot()?.nodes.values() ?? [])]
    const missing = nodes.filter(({ id, state }) => state === 'ready' && needsConnection(id))
    await Promise.all(
      missing.map(async ({ id }) => {
        const release = await this.#slots.acquire(new AbortController().signal)
        // The error can be ignored here, because the node's connection state already records it.
        await this.host(id, abortAfter(BACKGROUND_TEST_TIMEOUT_MS)).catch(() => {})
        release()
      }),
    )
  }

  async retryUntrusted(): Promise<void> {
    this.#keyTrustedAt = Date.now()
    if (this.#deps.route().parked) return
    const waiting = [...this.#nodes.values()].filter(({ state }) => {
      return state.state === 'failed' && state.error.code === 'ssh.hostKeyUnknown'
    })
    await Promise.all(waiting.map((node) => node.test(abortAfter(BACKGROUND_TEST_TIMEOUT_MS))))
  }

  /**
   * Tests and saves a custom endpoint for a node. If a secret is omitted, the saved secret for the same SSH
   * account is used.
   */
  async set(name: string, input: Endpoint, signal: AbortSignal): Promise<NodeConnectionInfo> {
    const row = this.#knownNodes.get(name)
    const { endpoint, ...enteredSecrets } = splitEndpoint(input)
    const before = this.#customRoutes.get(row)
    const secrets = fillMissingSecrets(endpoint, enteredSecrets, [
      ...(before ? [before] : []),
      this.#deps.route(),
    ])
    const node = this.#getNodeConnection(row.nodeId)
    const host = this.#deps.openHost(endpoint, secrets, node.getPrompter)
    try {
      const inspection = await node.runInteractive(() =>
        inspectNode(host, row.nodeId, false, signal, () => {}),
      )
      await this.#customRoutes.save(row, { endpoint, secrets })
      await node.adopt({ candidate: { way: 'own', endpoint, secrets }, host, finding: inspection })
    } catch (error) {
      await host.close()
      throw error
    }
    return this.link(row.nodeId)
  }

  /**
   * Like `set`, but takes an SSH host and account instead of an endpoint. Tries direct SSH first, then SSH
   * through the manager.
   */
  async setLogin(name: string, input: SshHop, signal: AbortSignal): Promise<NodeConnectionInfo> {
    const row = this.#knownNodes.get(name)
    if (this.#simulatedNodeIds.has(row.nodeId))
      throw new AppError(
        'nodeLink.none',
        'You cannot log in to the nodes of the demo swarm because they are simulated.',
      )
    const current = this.#deps.route()
    const direct: Endpoint = { ...input, kind: 'ssh', jump: [], socket: '' }
    const { endpoint, ...enteredSecrets } = splitEndpoint(direct)
    const before = this.#customRoutes.get(row)
    const { hops } = fillMissingSecrets(endpoint, enteredSecrets, [...(before ? [before] : []), current])
    const [login = input] = hopsOf(endpoint)
    const node = this.#getNodeConnection(row.nodeId)
    const routes = await this.#routes.withLogin(login, hops[0] ?? null)
    const deps: ReachNodeDeps = {
      open: (way) => this.#deps.openHost(way.endpoint, way.secrets, node.getPrompter),
      release: (_, host) => host.close(),
      isVerified: () => false,
      onStep: () => {},
      hasPrompted: node.hasPrompted,
    }
    const reached = await node.runInteractive(() => connectToNode(row.nodeId, routes, deps, signal))
    try {
      await this.#customRoutes.save(row, reached.candidate)
      await node.adopt(reached)
    } catch (error) {
      await reached.host.close()
      throw error
    }
    return this.link(row.nodeId)
  }

  async clear(node: string): Promise<NodeConnectionInfo> {
    const row = this.#knownNodes.get(node)
    this.#customRoutes.forget(row)
    await this.#getNodeConnection(row.nodeId).drop()
    return this.link(row.nodeId)
  }

  async remember(node: KnownNode, custom: { endpoint: Endpoint; secrets: EndpointSecrets }): Promise<void> {
    const { endpoint } = splitEndpoint(custom.endpoint)
    const row: NodeConnectionRow = { ...node, way: 'own', own: endpoint, seenAt: '' }
    await this.#customRoutes.save(row, { endpoint, secrets: custom.secrets })
    await this.#nodes.get(node.nodeId)?.drop()
    this.#notify()
  }

  async close(): Promise<void> {
    this.#listeners.clear()
    await this.#dropAll()
  }

  #describe(rows: readonly NodeConnectionRow[]): Promise<NodeConnectionInfo[]> {
    return this.#routes.describe(rows, (nodeId) => this.#nodes.get(nodeId))
  }

  #getNodeConnection(nodeId: string): NodeConnection {
    const existing = this.#nodes.get(nodeId)
    if (existing) return existing
    const node = new NodeConnection(nodeId, {
      isOneShot: this.#deps.transportDeps.isOneShot,
      candidates: () => this.#routes.getCandidates(this.#knownNodes.get(nodeId)),
      open: ({ way, endpoint, secrets }) => {
        // Demo nodes have fake addresses, so never connect to them, even if the endpoint's kind is not `demo`.
        if (this.#simulatedNodeIds.has(nodeId))
          return simulatedHost(hostAddress(endpoint), nodeId, this.#deps.engine)
        if (way === 'connection') return this.#getSavedHost()
        return endpoint.kind === 'demo'
          ? simulatedHost(hostAddress(endpoint), nodeId, this.#deps.engine)
          : this.#deps.openHost(endpoint, secrets, node.getPrompter)
      },
      release: async ({ way }, host) => {
        if (way !== 'connection') await host.close()
      },
      drain: async ({ way }, host) => {
        if (way !== 'connection') await (host.leave?.() ?? host.close())
      },
      isVerified: ({ way }) => way === 'own' || this.#knownNodes.find(nodeId)?.way === way,
      managerName: () => {
        const row = this.#knownNodes.find(nodeId)
        return row?.manager === true ? row.hostname : undefined
      },
      onConnected: ({ way }) => this.#knownNodes.recordWorkingRoute(nodeId, way),
      onChange: () => this.#notify(),
    })
    this.#nodes.set(nodeId, node)
    return node
  }

  #applySnapshot(snapshot: NodesSnapshot): Array<Promise<void>> {
    const before = snapshot.nodes === this.#lastNodes ? [] : this.#knownNodes.all()
    const removed = this.#knownNodes.update(snapshot.nodes)
    for (const { id, engineLabels } of snapshot.nodes.values())
      if (engineLabels['swarmdeck.demo'] === 'true') this.#simulatedNodeIds.add(id)
    const connected = this.#deps.route().nodeId
    if (connected !== null && this.#knownNodes.find(connected)?.way === null)
      this.#knownNodes.recordWorkingRoute(connected, 'connection')
    if (removed === null) return []
    const saving = this.#customRoutes.copyToNewEntries(before)
    const closing = removed.flatMap((nodeId) => {
      this.#customRoutes.forgetSecrets(nodeId)
      const node = this.#nodes.get(nodeId)
      this.#nodes.delete(nodeId)
      return node ? [node.drop()] : []
    })
    this.#notify()
    return [...saving, ...closing]
  }

  /** Retests unreachable nodes when the swarm reports them as ready again. */
  #retryRecovered({ nodes }: NodesSnapshot): Array<Promise<void>> {
    if (nodes === this.#lastNodes) return []
    this.#lastNodes = nodes
    const recovered = [...this.#notReady].filter((nodeId) => nodes.get(nodeId)?.state === 'ready')
    this.#notReady = new Set([...nodes.values()].flatMap(({ id, state }) => (state === 'ready' ? [] : [id])))
    return recovered.flatMap((nodeId) => {
      const node = this.#nodes.get(nodeId)
      return node?.state.state === 'failed' && node.refusal === null
        ? [node.test(abortAfter(BACKGROUND_TEST_TIMEOUT_MS))]
        : []
    })
  }

  async #dropAll(): Promise<void> {
    const connected = this.#cachedSavedHost
    this.#cachedSavedHost = null
    await Promise.all([...[...this.#nodes.values()].map((node) => node.drop()), connected?.close()])
  }

  #assertNotDisconnected(): void {
    if (this.#deps.route().parked)
      throw new AppError('connection.notConnected', 'This connection was disconnected manually.')
  }

  #notify(): void {
    for (const listener of this.#listeners) listener()
  }
}
