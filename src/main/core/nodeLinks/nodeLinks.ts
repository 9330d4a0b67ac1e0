// The links to the nodes of each connection: found, tested, remembered; what everything node-local works through.
import type { Endpoint, LinkState, SshHop, UnusableManager } from '../../../shared/model/connection.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { NodeLink } from '../../../shared/model/nodeLink.ts'
import type { EndpointSecrets } from '../store/endpointSecrets.ts'
import type { Host } from '../hosts/host.ts'

/** What links need to know of a live picture. */
export interface NodesSeen {
  readonly synced: boolean
  readonly problem: unknown
  readonly link: LinkState
  readonly nodes: ReadonlyMap<string, SwarmNode>
}

/** A node as it was last seen through this connection: known even while nobody leads the swarm. */
export interface KnownNode {
  readonly nodeId: string
  readonly hostname: string
  readonly address: string
  readonly manager: boolean
  /** The connection itself led to it when it was last asked. */
  readonly connected?: true
}

/** A manager of the swarm, and a way that has just led to it. */
export interface OtherManager {
  readonly nodeId: string
  readonly name: string
  readonly endpoint: Endpoint
  readonly secrets: EndpointSecrets
}

/** Says of each other manager why it could not take over. */
export class NoOtherManager extends Error {
  readonly others: readonly UnusableManager[]

  constructor(others: readonly UnusableManager[]) {
    super('No other manager can be used.')
    this.others = others
  }
}

export interface NodeLinks {
  /**
   * A node's own engine and shell, by the way that worked last, else by the first that works. Checks that it is that very
   * node (GET /info, Swarm.NodeID); while the engine there does not answer, only `shell` can be had and that check is
   * left out for a way that worked before. Kept open for others; not to be closed by the caller.
   * Errors: `nodeLink.none`, `nodeLink.otherMachine`, `ssh.*`, `docker.*`, `engine.notFound` for an unknown node.
   */
  host(connectionId: string, nodeId: string, signal: AbortSignal): Promise<Host>
  /**
   * The same for what nobody asked for by name, as a plan looks at all nodes: a login that was refused is not tried again
   * before somebody does so on purpose. Machines shut out whoever fails too often. Errors: also the `ssh.authFailed` from then.
   */
  hostUnlessRefused(connectionId: string, nodeId: string, signal: AbortSignal): Promise<Host>
  /** The machine that the connection itself leads to, in a swarm or not. */
  connectedHost(connectionId: string, signal: AbortSignal): Promise<Host>
  /** All links of a connection, again with each change; tests none by itself. Ends when `signal` aborts. */
  watch(connectionId: string, signal: AbortSignal): AsyncIterable<NodeLink[]>
  /**
   * Tries every way to one node, or to each of them at once. A failure is an answer.
   * @param mayAsk whether the user is there to answer what a machine asks
   */
  test(
    connectionId: string,
    nodeId: string | undefined,
    signal: AbortSignal,
    mayAsk?: boolean,
  ): Promise<NodeLink[]>
  /** Answers what a link that is `asking` asks; null gives up. */
  answer(connectionId: string, nodeId: string, askId: string, answers: readonly string[] | null): void
  /** Tests first; saves only what leads to that very node. Secrets in the endpoint are kept as a connection's are. */
  set(connectionId: string, nodeId: string, endpoint: Endpoint, signal: AbortSignal): Promise<NodeLink>
  /** The same with a login: at that address, else there through the manager in use. */
  setLogin(connectionId: string, nodeId: string, login: SshHop, signal: AbortSignal): Promise<NodeLink>
  clear(connectionId: string, nodeId: string): Promise<NodeLink>
  /** What the set-up knows already, so that the links of a new cluster are ready. */
  remember(
    connectionId: string,
    node: KnownNode,
    own: { readonly endpoint: Endpoint; readonly secrets: EndpointSecrets },
  ): Promise<void>
  /** The nodes as last seen, from the database where there is no live picture. */
  known(connectionId: string): readonly KnownNode[]
  /** After a host key was trusted: tests those once more that wait for one. */
  retryUntrusted(): void
  /** Forgets links and secrets of a connection that is removed. */
  forget(connectionId: string): Promise<void>
  close(): Promise<void>
}
