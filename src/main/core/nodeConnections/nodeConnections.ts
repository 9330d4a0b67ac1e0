// Discovers, tests and stores connections to individual nodes, for operations that a manager cannot perform.
// A route is one method of connecting to a node, such as direct SSH or SSH through a manager.
import type { Endpoint, LinkState, SshHop, UnusableManager } from '#shared/model/connection.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { NodeConnectionInfo } from '#shared/model/nodeConnection.ts'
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

/**
 * A manager to use while the configured manager is unavailable. Swarmdeck has just reached it through
 * `endpoint`.
 */
export interface FallbackManager {
  readonly nodeId: string
  readonly name: string
  readonly endpoint: Endpoint
  readonly secrets: EndpointSecrets
}

/** Thrown if a failover finds no usable manager. `others` holds the error for each manager that was tried. */
export class NoFallbackManagerError extends Error {
  readonly others: readonly UnusableManager[]

  constructor(others: readonly UnusableManager[]) {
    super('No other manager can be used.')
    this.others = others
  }
}

export interface NodeConnections {
  /**
   * Connects to a node and returns its host. The host is shared, so the caller must not close it.
   *
   * Tries the connection method that worked last time, then the other methods. Checks Swarm.NodeID in GET
   * /info to confirm that the right node responded. If Docker is not responding, a method that has worked
   * before is accepted without this check, and only the host's `shell` can be used.
   *
   * Servers block clients after repeated failures, so a rejected login is rethrown for 15 minutes, or until
   * `test` or new credentials. A recent `ssh.hostKeyUnknown` is rethrown too.
   *
   * Throws AppError `engine.notFound` if the node is unknown, `nodeLink.none` if no connection
   * method is available, and `nodeLink.otherMachine` if a different server responds. SSH and Docker errors
   * are passed on.
   */
  host(connectionId: string, nodeId: string, signal: AbortSignal): Promise<Host>
  /** Returns the host that the cluster connection uses, even if that host is not part of a swarm. */
  connectedHost(connectionId: string, signal: AbortSignal): Promise<Host>
  /**
   * Like `connectedHost`, but returns a function that keeps connecting to the same server, even after the
   * cluster connection fails over to another manager.
   */
  pinConnectedHost(connectionId: string): (signal: AbortSignal) => Promise<Host>
  /**
   * Yields the list of node connections immediately and after each change, until `signal` aborts. It does not
   * test the connections.
   */
  watch(connectionId: string, signal: AbortSignal): AsyncIterable<NodeConnectionInfo[]>
  /**
   * Tests the connection to one node, or to all nodes if `nodeId` is undefined. Failures are returned, not
   * thrown. It repeats a rejected login and a refused sudo, so call it only at the user's request.
   * @param canPrompt whether the user is available to answer login prompts
   */
  test(
    connectionId: string,
    nodeId: string | undefined,
    signal: AbortSignal,
    canPrompt?: boolean,
  ): Promise<NodeConnectionInfo[]>
  /** Responds to a node's pending SSH login prompt. Pass null as `answers` to cancel the login. */
  answer(connectionId: string, nodeId: string, askId: string, answers: readonly string[] | null): void
  /** Saves a custom endpoint and its secrets, after verifying that the endpoint reaches the right node. */
  set(
    connectionId: string,
    nodeId: string,
    endpoint: Endpoint,
    signal: AbortSignal,
  ): Promise<NodeConnectionInfo>
  /** Like `set`, but takes an SSH host and account. Tries direct SSH first, then SSH through the manager. */
  setLogin(
    connectionId: string,
    nodeId: string,
    login: SshHop,
    signal: AbortSignal,
  ): Promise<NodeConnectionInfo>
  clear(connectionId: string, nodeId: string): Promise<NodeConnectionInfo>
  /** Saves the endpoint that was used to set up a server, so that the new node can be reached immediately. */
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
