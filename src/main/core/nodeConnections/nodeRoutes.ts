// Works out the possible ways to connect to each node (its routes) from the cluster's connection settings,
// and describes them for the UI.
import { AppError } from '#shared/errors.ts'
import type { Endpoint, SshHop } from '#shared/model/connection.ts'
import type { NodeConnectionInfo } from '#shared/model/nodeConnection.ts'
import type { TransportDeps } from '../dockerEndpoints/transportDeps.ts'
import { getOsUsername } from '../ssh/sshConfig.ts'
import { resolveSshRoute } from '../ssh/sshRoute.ts'
import { getCustomIdentityFiles } from '../ssh/sshSettings.ts'
import { listSavedHops, type EndpointSecrets } from '../store/endpointSecrets.ts'
import { hostAddress } from '../hosts/address.ts'
import type { FallbackManager } from './nodeConnections.ts'
import type { NodeConnectionRow } from './nodeConnectionTable.ts'
import type { NodeConnection } from './nodeConnection.ts'
import type { CustomRoutes } from './customRoutes.ts'
import {
  type ConnectionRoute,
  type RouteCandidate,
  getRouteCandidates,
  getRoutesForLogin,
} from './routeCandidates.ts'

/** How the cluster is currently connected. `parked` is true if the user has disconnected from the cluster. */
export interface CurrentRoute {
  readonly endpoint: Endpoint
  readonly secrets: EndpointSecrets
  readonly parked: boolean
  /** The node at this endpoint, or null if it has not been reached since Swarmdeck started. */
  readonly nodeId: string | null
  /** True while the cluster connection reads the swarm from that node. */
  readonly isConfirmed?: boolean
  /** The fallback manager in use while the saved endpoint is not responding. */
  readonly other: FallbackManager | null
}

export interface NodeRoutesDeps {
  readonly transportDeps: TransportDeps
  /**
   * Returns the cluster's current endpoint and secrets. Throws AppError `connection.notFound` if it has been removed.
   */
  route(): CurrentRoute
  /** Returns the ID of the node at the cluster connection's endpoint, if known. */
  readonly connected: () => string | null
  readonly customRoutes: CustomRoutes
}

export class NodeRoutes {
  readonly #deps: NodeRoutesDeps
  #cached: { readonly key: string; readonly route: Promise<ConnectionRoute> } | null = null
  #lastKey: string | null = null

  constructor(deps: NodeRoutesDeps) {
    this.#deps = deps
  }

  /** Whether the endpoint or secrets have changed since the last call. */
  hasEndpointChanged(): boolean {
    const before = this.#lastKey
    this.#lastKey = keyOf(this.#deps.route())
    return before !== null && before !== this.#lastKey
  }

  /**
   * Returns the connection methods to try for a node, in order. Throws AppError `nodeLink.none`
   * if there are none.
   */
  async getCandidates(row: NodeConnectionRow): Promise<readonly RouteCandidate[]> {
    const routes = this.#deriveRoutes(row, await this.#getConnectionRoute())
    if (routes.length === 0) throw createNoRouteError(row, this.#deps.route().endpoint)
    return routes
  }

  /** Returns the SSH routes to try for a node, using the given credentials instead of the cluster's. */
  async withLogin(login: SshHop, secret: string | null): Promise<readonly RouteCandidate[]> {
    return getRoutesForLogin(login, secret, {
      ...(await this.#getConnectionRoute()),
      fallbackManager: this.#deps.route().other,
    })
  }

  /** @param getNodeConnection returns the connection object for a node, if one has been created */
  async describe(
    rows: readonly NodeConnectionRow[],
    getNodeConnection: (nodeId: string) => NodeConnection | undefined,
  ): Promise<NodeConnectionInfo[]> {
    const connection = await this.#getConnectionRoute()
    return rows.map((row) => {
      const node = getNodeConnection(row.nodeId)
      const candidate = node?.candidate ?? this.#deriveRoutes(row, connection)[0]
      const state = node?.state ?? { state: 'untested' }
      const { nodeId, hostname, own } = row
      const custom = this.#deps.customRoutes.get(row)
      const base = { nodeId, hostname, own, ...(custom && { savedSecrets: listSavedHops(custom.secrets) }) }
      if (candidate) return { ...base, way: candidate.way, address: hostAddress(candidate.endpoint), state }
      const noRouteState = {
        state: 'failed',
        testedAt: row.seenAt,
        error: createNoRouteError(row, connection.endpoint).toData(),
      } as const
      return { ...base, way: null, address: '', state: state.state === 'failed' ? state : noRouteState }
    })
  }

  #deriveRoutes(row: NodeConnectionRow, connection: ConnectionRoute): readonly RouteCandidate[] {
    const { address, way: remembered, nodeId } = row
    const { customRoutes, connected } = this.#deps
    return getRouteCandidates(
      { address, custom: customRoutes.get(row), remembered, connected: connected() === nodeId },
      { ...connection, fallbackManager: this.#deps.route().other },
    )
  }

  #getConnectionRoute(): Promise<ConnectionRoute> {
    const current = this.#deps.route()
    const key = keyOf(current)
    if (this.#cached?.key !== key)
      this.#cached = {
        key,
        route: resolveConnectionRoute(current.endpoint, current.secrets, this.#deps.transportDeps),
      }
    return this.#cached.route
  }
}

const keyOf = ({ endpoint, secrets }: CurrentRoute): string => JSON.stringify([endpoint, secrets])

function createNoRouteError({ hostname }: NodeConnectionRow, { kind }: Endpoint): AppError {
  const name = hostname === '' ? 'this node' : hostname
  if (kind === 'tls')
    return new AppError(
      'nodeLink.none',
      `A TLS connection gives access to only one node, so Swarmdeck cannot reach ${name}.`,
    )
  return new AppError('nodeLink.none', `The swarm does not report a usable address for ${name}.`)
}

/**
 * Reads the cluster connection's jump hosts and key files from ~/.ssh/config, to reuse them for other nodes.
 */
async function resolveConnectionRoute(
  endpoint: Endpoint,
  secrets: EndpointSecrets,
  deps: TransportDeps,
): Promise<ConnectionRoute> {
  const user = getOsUsername(deps)
  if (endpoint.kind !== 'ssh') return { endpoint, secrets, jumps: [], keyFiles: [], user }
  const hops = await resolveSshRoute(endpoint, deps)
  const { settings } = hops.at(-1) ?? {}
  const keyFiles =
    endpoint.auth.kind === 'auto' && settings ? getCustomIdentityFiles(settings, deps.homeDir) : []
  return { endpoint, secrets, jumps: hops.slice(0, -1).map(({ hop }) => hop), keyFiles, user }
}
