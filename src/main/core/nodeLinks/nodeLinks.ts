// Discovers, tests and stores connections to individual nodes. All node-local operations use them.
import type { Endpoint, LinkState, SshHop, UnusableManager } from '../../../shared/model/connection.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { NodeLink } from '../../../shared/model/nodeLink.ts'
import type { EndpointSecrets } from '../store/endpointSecrets.ts'
import type { Host } from '../hosts/host.ts'

/** The subset of the cluster state that node connections need. */
export interface NodesSnapshot {
  readonly synced: boolean
  readonly problem: unknown
  readonly link: LinkState
  readonly nodes: ReadonlyMap<string, SwarmNode>
}

/** A node as it was last seen. Available even while the swarm has no leader. */
export interface KnownNode {
  readonly nodeId: string
  readonly hostname: string
  readonly address: string
  readonly manager: boolean
  /** Set on the node that the cluster connection last reached. */
  readonly connected?: true
}

/** A fallback manager and a route to it that has just worked. */
export interface FallbackManager {
  readonly nodeId: string
  readonly name: string
  readonly endpoint: Endpoint
  readonly secrets: EndpointSecrets
}

/** Lists the reason why each fallback manager is unusable. */
export class NoFallbackManagerError extends Error {
  readonly others: readonly UnusableManager[]

  constructor(others: readonly UnusableManager[]) {
    super('No other manager can be used.')
    this.others = others
  }
}

export interface NodeLinks {
  /**
   * Returns a node's host. Tries the last working route first, and then the other routes. The host is shared,
   * so the caller must not close it.
   * The node ID is verified with GET /info (Swarm.NodeID). If Docker is not responding, a route that has
   * worked before is accepted without verification. Only `shell` is available in that case.
   * Errors: `nodeLink.none`, `nodeLink.otherMachine`, `ssh.*`, `docker.*`, `engine.notFound` for an unknown node.
   */
  host(connectionId: string, nodeId: string, signal: AbortSignal): Promise<Host>
  /**
   * Like `host`, but for background work. It does not retry rejected credentials, because servers block
   * clients after repeated failures. Instead, it rethrows the earlier `ssh.authFailed` until the user retries
   * manually.
   */
  hostUnlessRefused(connectionId: string, nodeId: string, signal: AbortSignal): Promise<Host>
  /** Returns the host of the cluster connection, whether or not it is in a swarm. */
  connectedHost(connectionId: string, signal: AbortSignal): Promise<Host>
  /**
   * Yields the list of node connections immediately and after each change, until `signal` aborts. It does not
   * test the connections.
   */
  watch(connectionId: string, signal: AbortSignal): AsyncIterable<NodeLink[]>
  /**
   * Tests the routes to one node, or to all nodes concurrently. Failures are returned, not thrown.
   * @param canPrompt whether the user is available to answer login prompts
   */
  test(
    connectionId: string,
    nodeId: string | undefined,
    signal: AbortSignal,
    canPrompt?: boolean,
  ): Promise<NodeLink[]>
  /** Answers the prompt of a node in the `asking` state; null cancels it. */
  answer(connectionId: string, nodeId: string, askId: string, answers: readonly string[] | null): void
  /** Saves a custom endpoint and its secrets, after verifying that the endpoint reaches the right node. */
  set(connectionId: string, nodeId: string, endpoint: Endpoint, signal: AbortSignal): Promise<NodeLink>
  /** Like `set`, but takes an SSH host and account. Tries a direct route, then one through the current manager. */
  setLogin(connectionId: string, nodeId: string, login: SshHop, signal: AbortSignal): Promise<NodeLink>
  clear(connectionId: string, nodeId: string): Promise<NodeLink>
  /** Saves the endpoint used during setup, so that a new cluster's node connections work immediately. */
  remember(
    connectionId: string,
    node: KnownNode,
    custom: { readonly endpoint: Endpoint; readonly secrets: EndpointSecrets },
  ): Promise<void>
  /** Returns the last known nodes. They are read from the database if there is no live cluster state. */
  known(connectionId: string): readonly KnownNode[]
  /** Retests nodes that failed with an unknown host key. Call it after the user trusts a key. */
  retryUntrusted(): void
  /** Deletes the node connections and secrets of a removed cluster connection. */
  forget(connectionId: string): Promise<void>
  close(): Promise<void>
}
