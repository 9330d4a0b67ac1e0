// The node connections of one cluster: its known nodes, their routes and the open hosts.
import { AppError } from '../../../shared/errors.ts'
import { isLive, type Endpoint, type SshHop, type UnusableManager } from '../../../shared/model/connection.ts'
import type { NodeLink, NodeLinkState } from '../../../shared/model/nodeLink.ts'
import { isUndecided } from '../docker/backoff.ts'
import { toAppError } from '../docker/toAppError.ts'
import type { Engine } from '../docker/engine.ts'
import type { LinkDeps } from '../endpoints/linkDeps.ts'
import type { EndpointSecrets } from '../store/endpointSecrets.ts'
import { hostAddress } from '../hosts/address.ts'
import type { Host, OpenHost } from '../hosts/host.ts'
import { Slots } from '../jobs/slots.ts'
import { readStanding, type Standing } from '../docker/membership.ts'
import { hopsOf, splitEndpoint } from '../store/endpointSecrets.ts'
import type { Secrets } from '../store/secrets.ts'
import { inspectNode } from './inspectNode.ts'
import { KnownNodes } from './knownNodes.ts'
import { NoOtherManager, type KnownNode, type NodesSeen, type OtherManager } from './nodeLinks.ts'
import type { LinkRow, NodeLinkTable } from './nodeLinkTable.ts'
import { NodeWays, type PresentWay } from './nodeWays.ts'
import type { Candidate } from './ways.ts'
import { OneNode } from './oneNode.ts'
import { reachNode, type ReachParts } from './reachNode.ts'
import { completed, OwnWays } from './ownWays.ts'
import { simulatedHost } from './simulatedHost.ts'

export interface ConnectionParts {
  readonly connectionId: string
  readonly table: NodeLinkTable
  readonly secrets: Secrets
  readonly openHost: OpenHost
  readonly linkDeps: LinkDeps
  /** Returns the cluster connection's current route. Errors: `connection.notFound`. */
  way(): PresentWay
  picture(): NodesSeen | null
  readonly engine: (signal: AbortSignal) => Promise<Engine>
}

/** Must exceed the 20 s that a manager takes to respond when the swarm has no leader. */
const takeOverMs = 25_000
/** A manager responds within this time if the swarm has a leader. */
const soonMs = 1_500
const together = 12
const retryMs = 60_000
/** A booting server drops every login, so an inconclusive failure is retried after this delay. */
const undecidedMs = 60_000

type Failed = Extract<NodeLinkState, { state: 'failed' }>

const isRefused = ({ error, testedAt }: Failed): boolean =>
  (error.code === 'ssh.authFailed' &&
    !(isUndecided(error) && Date.now() - Date.parse(testedAt) >= undecidedMs)) ||
  error.code === 'ssh.secretNeeded'

/** Only an active manager can report the state of the swarm. */
function refuseIdle(name: string, { state, manager }: Standing): void {
  if (state === 'locked')
    throw new AppError('swarm.locked', `${name} has been locked since Docker restarted.`)
  if (state === 'active' && manager) return
  throw new AppError('swarm.notManager', `${name} is not currently an active manager.`)
}

export class ConnectionLinks {
  readonly #parts: ConnectionParts
  readonly #known: KnownNodes
  readonly #own: OwnWays
  readonly #ways: NodeWays
  /** Nodes of a demo swarm. */
  readonly #simulated = new Set<string>()
  readonly #nodes = new Map<string, OneNode>()
  readonly #listeners = new Set<() => void>()
  readonly #slots = new Slots(together)
  #connected: Host | null = null
  #nodesSeen: NodesSeen['nodes'] | null = null
  /** Nodes that were not ready in the last snapshot. */
  #away: ReadonlySet<string> = new Set()

  constructor(parts: ConnectionParts) {
    this.#parts = parts
    this.#known = new KnownNodes(parts.connectionId, parts.table)
    this.#own = new OwnWays(parts.connectionId, this.#known, parts.secrets)
    this.#ways = new NodeWays({
      linkDeps: parts.linkDeps,
      way: () => parts.way(),
      connected: () => this.#savedNode(),
      own: this.#own,
    })
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  known(): readonly KnownNode[] {
    return this.#known.all().map(({ nodeId, hostname, address, manager, way }) => ({
      nodeId,
      hostname,
      address,
      manager,
      ...(way === 'connection' ? { connected: true } : {}),
    }))
  }

  /**
   * Applies changes to the cluster state, the endpoint or the manual-disconnect flag. State is updated
   * synchronously; the promise resolves once obsolete connections are closed.
   */
  async follow(): Promise<void> {
    const closing: Array<Promise<void>> = []
    const moved = this.#ways.moved()
    if (moved) this.#known.forgetWays()
    if (moved || this.#parts.way().parked) closing.push(this.#dropAll())
    const picture = this.#parts.picture()
    if (isLive(picture)) closing.push(...this.#see(picture), ...this.#retryReturned(picture))
    await Promise.all(closing)
  }

  /** Sorted by hostname. */
  links(): Promise<NodeLink[]> {
    return this.#describe(this.#known.all())
  }

  async link(node: string): Promise<NodeLink> {
    const row = this.#known.get(node)
    const [link] = await this.#describe([row])
    if (!link) throw new AppError('internal', `The connection to ${row.hostname} has no description.`)
    return link
  }

  async host(node: string, signal: AbortSignal): Promise<Host> {
    const { nodeId } = this.#known.get(node)
    this.#refuseParked()
    return this.#node(nodeId).host(signal)
  }

  async hostUnlessRefused(node: string, signal: AbortSignal): Promise<Host> {
    const state = this.#nodes.get(this.#known.get(node).nodeId)?.state
    if (state?.state === 'failed' && isRefused(state)) throw AppError.fromData(state.error)
    return this.host(node, signal)
  }

  /** Returns the host that the cluster connection currently uses, which may be a fallback manager. */
  async connectedHost(signal: AbortSignal): Promise<Host> {
    const { other } = this.#parts.way()
    return other === null ? this.#savedHost() : this.host(other.nodeId, signal)
  }

  /** Returns all known managers except the one at the saved address. */
  otherManagers(): readonly LinkRow[] {
    const saved = this.#savedNode()
    return this.#known.all().filter(({ manager, nodeId }) => manager && nodeId !== saved)
  }

  /** See AllNodeLinks.otherManager. */
  async otherManager(signal: AbortSignal): Promise<OtherManager | null> {
    const others = this.otherManagers()
    if (others.length === 0) return null
    const limit = AbortSignal.any([signal, AbortSignal.timeout(takeOverMs)])
    const failed: UnusableManager[] = []
    const asked = others.map(async (row) => {
      const { nodeId, hostname: name } = row
      try {
        const { endpoint, secrets } = (await this.#provenWay(row, limit)) ?? (await this.#newWay(row, limit))
        return { nodeId, name, endpoint, secrets }
      } catch (thrown) {
        const error = limit.aborted
          ? new AppError('timeout', `${name} did not respond within ${takeOverMs / 1000} s.`)
          : toAppError(thrown, `Connecting to ${name}`)
        failed.push({ nodeId, name, error: error.toData() })
        throw error
      }
    })
    try {
      return await Promise.any(asked)
    } catch {
      signal.throwIfAborted()
      throw new NoOtherManager(failed.sort((one, other) => one.name.localeCompare(other.name, 'en')))
    }
  }

  /** Tests the routes to managers that have never been reached. */
  async proveManagers(): Promise<void> {
    const unproven = this.#known.all().filter(({ manager, way }) => manager && way === null)
    for (const { nodeId } of unproven) {
      if (this.#nodes.has(nodeId)) continue
      // The error is recorded in the node's state.
      await this.hostUnlessRefused(nodeId, AbortSignal.timeout(retryMs)).catch(() => {})
    }
  }

  /**
   * Checks that Docker responds on the route that last reached this manager. Returns null if there is no such
   * route. Skips the node identity check, which takes 20 s without a leader.
   */
  async #provenWay(row: LinkRow, signal: AbortSignal): Promise<Candidate | null> {
    const way = (await this.#ways.to(row)).find(
      (each) => each.way === 'own' || (each.way === row.way && each.way !== 'connection'),
    )
    if (way === undefined) return null
    const host = this.#parts.openHost(way.endpoint, way.secrets)
    try {
      const engine = await host.engine(signal)
      const soon = AbortSignal.timeout(soonMs)
      const standing = await readStanding(engine, AbortSignal.any([signal, soon])).catch((error: unknown) => {
        if (soon.aborted) return null
        throw error
      })
      if (standing !== null) refuseIdle(row.hostname, standing)
      return way
    } finally {
      await host.close()
    }
  }

  async #newWay({ nodeId, hostname }: LinkRow, signal: AbortSignal): Promise<Candidate> {
    const host = await this.hostUnlessRefused(nodeId, signal)
    refuseIdle(hostname, await readStanding(await host.engine(signal), signal))
    const way = this.#nodes.get(nodeId)?.candidate
    if (!way) throw new AppError('link.lost', `The connection to ${hostname} was closed.`)
    return way
  }

  /** Returns the hostname of the node at the saved address, or null if it has never been seen. */
  savedName(): string | null {
    const saved = this.#savedNode()
    return (saved !== null && this.#known.find(saved)?.hostname) || null
  }

  /** Returns the ID of the node at the saved address, even during a failover. */
  #savedNode(): string | null {
    return this.#parts.way().nodeId ?? this.#known.connected
  }

  #savedHost(): Host {
    this.#refuseParked()
    const { endpoint, secrets } = this.#parts.way()
    this.#connected ??=
      endpoint.kind === 'demo'
        ? simulatedHost(hostAddress(endpoint), null, this.#parts.engine)
        : this.#parts.openHost(endpoint, secrets)
    return this.#connected
  }

  async test(node: string | undefined, signal: AbortSignal, mayAsk: boolean): Promise<NodeLink[]> {
    this.#refuseParked()
    const rows = node === undefined ? this.#known.all() : [this.#known.get(node)]
    await Promise.all(
      rows.map(async ({ nodeId }) => {
        const release = await this.#slots.take(signal)
        try {
          const one = this.#node(nodeId)
          await (mayAsk ? one.withUser(() => one.test(signal)) : one.test(signal))
        } finally {
          release()
        }
      }),
    )
    return this.#describe(rows.flatMap(({ nodeId }) => this.#known.find(nodeId) ?? []))
  }

  answer(node: string, askId: string, answers: readonly string[] | null): void {
    this.#nodes.get(this.#known.get(node).nodeId)?.answer(askId, answers)
  }

  /** See AllNodeLinks.connectAll. */
  async connectAll(): Promise<void> {
    const isMissing = (nodeId: string): boolean => {
      const state = this.#nodes.get(nodeId)?.state
      if (this.#simulated.has(nodeId) || this.#known.find(nodeId) === null) return false
      return (
        state === undefined ||
        state.state === 'untested' ||
        // Retry logins that needed a prompt: the cluster connection may have opened a reusable session since.
        (state.state === 'failed' && state.error.code !== 'ssh.authFailed')
      )
    }
    const nodes = [...(this.#parts.picture()?.nodes.values() ?? [])]
    const missing = nodes.filter(({ id, state }) => state === 'ready' && isMissing(id))
    await Promise.all(
      missing.map(async ({ id }) => {
        const release = await this.#slots.take(new AbortController().signal)
        // The error is recorded in the node's state.
        await this.host(id, AbortSignal.timeout(retryMs)).catch(() => {})
        release()
      }),
    )
  }

  async retryUntrusted(): Promise<void> {
    if (this.#parts.way().parked) return
    const waiting = [...this.#nodes.values()].filter(({ state }) => {
      return state.state === 'failed' && state.error.code === 'ssh.hostKeyUnknown'
    })
    await Promise.all(waiting.map((node) => node.test(AbortSignal.timeout(retryMs))))
  }

  /** Tests before saving. Omitted secrets come from the same login in the previous route or the cluster's route. */
  async set(name: string, given: Endpoint, signal: AbortSignal): Promise<NodeLink> {
    const row = this.#known.get(name)
    const { endpoint, ...typed } = splitEndpoint(given)
    const before = this.#own.of(row)
    const secrets = completed(endpoint, typed, [...(before ? [before] : []), this.#parts.way()])
    const node = this.#node(row.nodeId)
    const host = this.#parts.openHost(endpoint, secrets, node.asker)
    try {
      const finding = await node.withUser(() => inspectNode(host, row.nodeId, false, signal, () => {}))
      await this.#own.keep(row, { endpoint, secrets })
      await node.take({ candidate: { way: 'own', endpoint, secrets }, host, finding })
    } catch (error) {
      await host.close()
      throw error
    }
    return this.link(row.nodeId)
  }

  /** See NodeLinks.setLogin. */
  async setLogin(name: string, given: SshHop, signal: AbortSignal): Promise<NodeLink> {
    const row = this.#known.get(name)
    if (this.#simulated.has(row.nodeId))
      throw new AppError(
        'nodeLink.none',
        'You cannot log in to the nodes of the demo swarm because they are simulated.',
      )
    const present = this.#parts.way()
    const straight: Endpoint = { ...given, kind: 'ssh', jump: [], socket: '' }
    const { endpoint, ...typed } = splitEndpoint(straight)
    const before = this.#own.of(row)
    const { hops } = completed(endpoint, typed, [...(before ? [before] : []), present])
    const [login = given] = hopsOf(endpoint)
    const node = this.#node(row.nodeId)
    const ways = await this.#ways.withLogin(login, hops[0] ?? null)
    const parts: ReachParts = {
      open: (way) => this.#parts.openHost(way.endpoint, way.secrets, node.asker),
      release: (_, host) => host.close(),
      isProven: () => false,
      onStep: () => {},
      hasAsked: node.hasAsked,
    }
    const reached = await node.withUser(() => reachNode(row.nodeId, ways, parts, signal))
    try {
      await this.#own.keep(row, reached.candidate)
      await node.take(reached)
    } catch (error) {
      await reached.host.close()
      throw error
    }
    return this.link(row.nodeId)
  }

  async clear(node: string): Promise<NodeLink> {
    const row = this.#known.get(node)
    this.#own.forget(row)
    await this.#node(row.nodeId).drop()
    return this.link(row.nodeId)
  }

  async remember(node: KnownNode, own: { endpoint: Endpoint; secrets: EndpointSecrets }): Promise<void> {
    const { endpoint } = splitEndpoint(own.endpoint)
    const row: LinkRow = { ...node, way: 'own', own: endpoint, seenAt: '' }
    await this.#own.keep(row, { endpoint, secrets: own.secrets })
    await this.#nodes.get(node.nodeId)?.drop()
    this.#tell()
  }

  async close(): Promise<void> {
    this.#listeners.clear()
    await this.#dropAll()
  }

  #describe(rows: readonly LinkRow[]): Promise<NodeLink[]> {
    return this.#ways.describe(rows, (nodeId) => this.#nodes.get(nodeId))
  }

  #node(nodeId: string): OneNode {
    const known = this.#nodes.get(nodeId)
    if (known) return known
    const node = new OneNode(nodeId, {
      candidates: () => this.#ways.to(this.#known.get(nodeId)),
      open: ({ way, endpoint, secrets }) => {
        // Demo nodes have fake addresses, regardless of the endpoint used to reach the demo.
        if (this.#simulated.has(nodeId))
          return simulatedHost(hostAddress(endpoint), nodeId, this.#parts.engine)
        if (way === 'connection') return this.#savedHost()
        return endpoint.kind === 'demo'
          ? simulatedHost(hostAddress(endpoint), nodeId, this.#parts.engine)
          : this.#parts.openHost(endpoint, secrets, node.asker)
      },
      release: async ({ way }, host) => {
        if (way !== 'connection') await host.close()
      },
      leave: async ({ way }, host) => {
        if (way !== 'connection') await (host.leave?.() ?? host.close())
      },
      isProven: ({ way }) => way === 'own' || this.#known.find(nodeId)?.way === way,
      worked: ({ way }) => this.#known.worked(nodeId, way),
      changed: () => this.#tell(),
    })
    this.#nodes.set(nodeId, node)
    return node
  }

  #see(picture: NodesSeen): Array<Promise<void>> {
    const gone = this.#known.see(picture.nodes)
    for (const { id, engineLabels } of picture.nodes.values())
      if (engineLabels['swarmdeck.demo'] === 'true') this.#simulated.add(id)
    const connected = this.#parts.way().nodeId
    if (connected !== null && this.#known.find(connected)?.way === null)
      this.#known.worked(connected, 'connection')
    if (gone === null) return []
    const closing = gone.flatMap((nodeId) => {
      this.#own.forgetSecrets(nodeId)
      const node = this.#nodes.get(nodeId)
      this.#nodes.delete(nodeId)
      return node ? [node.drop()] : []
    })
    this.#tell()
    return closing
  }

  /** Retests unreachable nodes when the swarm reports them as ready again. */
  #retryReturned({ nodes }: NodesSeen): Array<Promise<void>> {
    if (nodes === this.#nodesSeen) return []
    this.#nodesSeen = nodes
    const back = [...this.#away].filter((nodeId) => nodes.get(nodeId)?.state === 'ready')
    this.#away = new Set([...nodes.values()].flatMap(({ id, state }) => (state === 'ready' ? [] : [id])))
    return back.flatMap((nodeId) => {
      const node = this.#nodes.get(nodeId)
      return node?.state.state === 'failed' && !isRefused(node.state)
        ? [node.test(AbortSignal.timeout(retryMs))]
        : []
    })
  }

  async #dropAll(): Promise<void> {
    const connected = this.#connected
    this.#connected = null
    await Promise.all([...[...this.#nodes.values()].map((node) => node.drop()), connected?.close()])
  }

  #refuseParked(): void {
    if (this.#parts.way().parked)
      throw new AppError('connection.notConnected', 'This connection was disconnected manually.')
  }

  #tell(): void {
    for (const listener of this.#listeners) listener()
  }
}
