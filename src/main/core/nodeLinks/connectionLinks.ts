// The links of one connection: which nodes there are, how each is reached, and the machines that are open.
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
  /** How the connection goes now. Errors: `connection.notFound`. */
  way(): PresentWay
  picture(): NodesSeen | null
  readonly engine: (signal: AbortSignal) => Promise<Engine>
}

/** A manager that is to take over is given up after so long: without a leader it answers after 20 s. Milliseconds. */
const takeOverMs = 25_000
/** With a leader it answers by then. */
const soonMs = 1_500
/** So many nodes are tried at once. */
const together = 12
/** A test that nobody waits for ends by then, milliseconds. */
const retryMs = 60_000
/** A machine that boots hangs up on every login; one that was not decided is offered again after so many milliseconds. */
const undecidedMs = 60_000

type Failed = Extract<NodeLinkState, { state: 'failed' }>

const isRefused = ({ error, testedAt }: Failed): boolean =>
  (error.code === 'ssh.authFailed' &&
    !(isUndecided(error) && Date.now() - Date.parse(testedAt) >= undecidedMs)) ||
  error.code === 'ssh.secretNeeded'

/** Only a manager that takes part in the swarm can show it. */
function refuseIdle(name: string, { state, manager }: Standing): void {
  if (state === 'locked') throw new AppError('swarm.locked', `${name} is locked since its engine started.`)
  if (state === 'active' && manager) return
  throw new AppError('swarm.notManager', `${name} does not work as a manager now.`)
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
  /** Not ready, as the swarm last said. */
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
   * Takes over what changed: the live picture, another way to the engine, a reader who disconnected. What is known is
   * known at once; the promise ends when what is no longer wanted is closed.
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

  /** All links, by host name. */
  links(): Promise<NodeLink[]> {
    return this.#describe(this.#known.all())
  }

  async link(node: string): Promise<NodeLink> {
    const row = this.#known.get(node)
    const [link] = await this.#describe([row])
    if (!link) throw new AppError('internal', `The link to ${row.hostname} has no description.`)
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

  /** The machine that the connection leads to at this moment. */
  async connectedHost(signal: AbortSignal): Promise<Host> {
    const { other } = this.#parts.way()
    return other === null ? this.#savedHost() : this.host(other.nodeId, signal)
  }

  /** Known managers but the one that the saved address leads to. */
  otherManagers(): readonly LinkRow[] {
    const saved = this.#savedNode()
    return this.#known.all().filter(({ manager, nodeId }) => manager && nodeId !== saved)
  }

  /** As NodeLinks.otherManager. */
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
          ? new AppError('timeout', `${name} did not answer within ${takeOverMs / 1000} s.`)
          : toAppError(thrown, `Reaching ${name}`)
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

  /** As NodeLinks.proveManagers. */
  async proveManagers(): Promise<void> {
    const unproven = this.#known.all().filter(({ manager, way }) => manager && way === null)
    for (const { nodeId } of unproven) {
      if (this.#nodes.has(nodeId)) continue
      // Its state tells why it failed.
      await this.hostUnlessRefused(nodeId, AbortSignal.timeout(retryMs)).catch(() => {})
    }
  }

  /**
   * The way that led to a manager before, where its engine answers; null where none did. It is not asked which node it is:
   * without a leader that takes 20 s.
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
    if (!way) throw new AppError('link.lost', `The link to ${hostname} was closed.`)
    return way
  }

  /** Host name of the node that the saved address leads to; null where it was never seen. */
  savedName(): string | null {
    const saved = this.#savedNode()
    return (saved !== null && this.#known.find(saved)?.hostname) || null
  }

  /** The node that the saved address leads to, whichever manager is in use. */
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

  /** As AllNodeLinks.connectAll. */
  async connectAll(): Promise<void> {
    const isMissing = (nodeId: string): boolean => {
      const state = this.#nodes.get(nodeId)?.state
      if (this.#simulated.has(nodeId) || this.#known.find(nodeId) === null) return false
      return (
        state === undefined ||
        state.state === 'untested' ||
        // A question may be spared by the session that the connection has opened since.
        (state.state === 'failed' && state.error.code !== 'ssh.authFailed')
      )
    }
    const nodes = [...(this.#parts.picture()?.nodes.values() ?? [])]
    const missing = nodes.filter(({ id, state }) => state === 'ready' && isMissing(id))
    await Promise.all(
      missing.map(async ({ id }) => {
        const release = await this.#slots.take(new AbortController().signal)
        // Its state tells why it failed.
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

  /** Tests first. A secret that is left out is that of the same login before, or of the connection's own way. */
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

  /** As NodeLinks.setLogin. */
  async setLogin(name: string, given: SshHop, signal: AbortSignal): Promise<NodeLink> {
    const row = this.#known.get(name)
    if (this.#simulated.has(row.nodeId))
      throw new AppError(
        'nodeLink.none',
        'The machines of the demo swarm are simulated: nobody can log in there.',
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
        // However a demo is connected to, nobody is at its made-up addresses.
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

  /** Tests those again that could not be reached, once the swarm says that they are back. */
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
      throw new AppError('connection.notConnected', 'This connection was disconnected by hand.')
  }

  #tell(): void {
    for (const listener of this.#listeners) listener()
  }
}
