// Lists the possible routes to a node, in the order in which to try them. A route is one method of
// connecting: a custom endpoint, the cluster connection itself, direct SSH, or SSH through a manager.
import type { Endpoint, SshEndpoint, SshHop } from '#shared/model/connection.ts'
import type { NodeRoute } from '#shared/model/nodeConnection.ts'
import { isLoopbackOrUnspecified } from '#shared/network/addresses.ts'
import type { EndpointSecrets } from '../store/endpointSecrets.ts'
import { hopName } from '../dockerEndpoints/endpoint.ts'

export interface RouteCandidate {
  readonly way: NodeRoute
  readonly endpoint: Endpoint
  readonly secrets: EndpointSecrets
}

/** The settings of the cluster connection, including those from ~/.ssh/config. */
export interface ConnectionRoute {
  readonly endpoint: Endpoint
  readonly secrets: EndpointSecrets
  /** All jump hosts, including those that come from a `Host` entry in ~/.ssh/config. */
  readonly jumps: readonly SshHop[]
  /** Key files that the SSH config lists for this host. The other nodes may accept them too. */
  readonly keyFiles: readonly string[]
  /**
   * The local OS user name. If the cluster connection is local, this name is used for SSH to the other nodes.
   */
  readonly user: string
  /** Set during a failover. Connections to other nodes then use this manager as their SSH jump host. */
  readonly fallbackManager?: Omit<RouteCandidate, 'way'> | null
}

export interface NodeToReach {
  /** The node's swarm address, or an empty string if unknown. */
  readonly address: string
  readonly custom: Omit<RouteCandidate, 'way'> | null
  /** The connection method that last reached this node, or null if none has. */
  readonly remembered: NodeRoute | null
  /** Whether the cluster connection points to this node. */
  readonly connected: boolean
}

const DEFAULT_SSH_PORT = 22

/** Returns the connection methods to try for a node, in order. The list is empty if none applies. */
export function getRouteCandidates(
  node: NodeToReach,
  connection: ConnectionRoute,
): readonly RouteCandidate[] {
  const derived = [
    ...(node.connected
      ? [{ way: 'connection' as const, endpoint: connection.endpoint, secrets: connection.secrets }]
      : []),
    ...getRoutesByAddress(node, connection),
  ]
  const preferred = derived.filter(({ way }) => way === node.remembered)
  const others = derived.filter(({ way }) => way !== node.remembered)
  const custom = node.custom === null ? [] : [{ way: 'own' as const, ...node.custom }]
  return [...custom, ...preferred, ...others]
}

function getRoutesByAddress(node: NodeToReach, connection: ConnectionRoute): readonly RouteCandidate[] {
  const { endpoint, secrets } = connection
  // In the demo, one simulated engine serves all nodes, so every node uses the cluster's endpoint.
  if (endpoint.kind === 'demo') return node.connected ? [] : [{ way: 'direct', endpoint, secrets }]
  if (!isUsableAddress(node.address)) return []
  if (endpoint.kind === 'local')
    return node.connected
      ? []
      : [createDirectRoute(createDefaultHop(connection.user), node.address, connection, null)]
  if (endpoint.kind !== 'ssh') return []
  const logins = getLoginVariants(endpoint, connection.keyFiles)
  const secret = secrets.hops[0] ?? null
  const direct = logins.map((login) => createDirectRoute(login, node.address, connection, secret))
  if (node.connected) return node.address === endpoint.host ? [] : direct
  return [...direct, ...direct.map((way) => throughManager(way, connection))]
}

/** Returns the routes to a node with custom SSH credentials: first direct, then through the current manager. */
export function getRoutesForLogin(
  login: SshHop,
  secret: string | null,
  connection: ConnectionRoute,
): readonly RouteCandidate[] {
  const direct = createDirectRoute(login, login.host, connection, secret)
  const routes = connection.endpoint.kind === 'ssh' ? [direct, throughManager(direct, connection)] : [direct]
  // Omit the sudo password. It belongs to the cluster connection's SSH user, not to this account.
  return routes.map(({ endpoint, secrets }) => ({ way: 'own', endpoint, secrets: { hops: secrets.hops } }))
}

function throughManager(
  { endpoint, secrets }: ReturnType<typeof createDirectRoute>,
  connection: ConnectionRoute,
) {
  const managerJumps = getManagerJumps(connection)
  return {
    way: 'throughManager' as const,
    endpoint: { ...endpoint, jump: managerJumps.jump },
    secrets: { ...secrets, hops: [secrets.hops[0] ?? null, ...managerJumps.secrets] },
  }
}

/** Returns the jump hosts up to and including the current manager, with their secrets. */
function getManagerJumps({ endpoint, secrets, jumps, fallbackManager }: ConnectionRoute): {
  readonly jump: SshHop[]
  readonly secrets: ReadonlyArray<string | null>
} {
  const manager = fallbackManager?.endpoint.kind === 'ssh' ? fallbackManager.endpoint : endpoint
  if (manager.kind !== 'ssh') return { jump: [], secrets: [] }
  const precedingJumps = manager === endpoint ? jumps : manager.jump
  const { hops } = manager === endpoint ? secrets : (fallbackManager?.secrets ?? secrets)
  return {
    jump: [...precedingJumps, hopOf(manager)],
    secrets: [...precedingJumps.map((_, index) => hops[index + 1] ?? null), hops[0] ?? null],
  }
}

/** Lists the SSH settings to try: each configured key file, on both the connection's port and port 22. */
function getLoginVariants(endpoint: SshEndpoint, keyFiles: readonly string[]): readonly SshHop[] {
  const login = hopOf(endpoint)
  const keys = endpoint.auth.kind === 'auto' ? keyFiles : []
  const auths = [login.auth, ...keys.map((path) => ({ kind: 'key' as const, path }))]
  const ports = [...new Set([endpoint.port, DEFAULT_SSH_PORT])]
  return ports.flatMap((port) => auths.map((auth) => ({ ...login, port, auth, hostKey: null })))
}

function createDirectRoute(
  login: SshHop,
  address: string,
  { endpoint, jumps, secrets }: ConnectionRoute,
  secret: string | null,
): { way: 'direct'; endpoint: SshEndpoint; secrets: EndpointSecrets } {
  const socket = endpoint.kind === 'ssh' ? endpoint.socket : '/var/run/docker.sock'
  return {
    way: 'direct',
    endpoint: { ...login, kind: 'ssh', host: address, jump: [...jumps], socket },
    secrets: {
      hops: [secret, ...jumps.map((_, index) => secrets.hops[index + 1] ?? null)],
      sudo: endpoint.kind === 'ssh' ? (secrets.sudo ?? null) : null,
    },
  }
}

const hopOf = ({ host, port, user, auth, hostKey }: SshEndpoint): SshHop => ({
  host,
  port,
  user,
  auth,
  hostKey,
})
const createDefaultHop = (user: string): SshHop => ({
  host: '',
  port: DEFAULT_SSH_PORT,
  user,
  auth: { kind: 'auto' },
  hostKey: null,
})

/** Loopback and unspecified addresses do not identify a remote node. */
const isUsableAddress = (address: string): boolean => address !== '' && !isLoopbackOrUnspecified(address)

/**
 * Identifies the network path to a node by the host and port of each hop. Later attempts skip a path that has
 * already proved unreachable.
 */
export const getRouteKey = ({ endpoint }: RouteCandidate): string =>
  endpoint.kind === 'ssh'
    ? [...endpoint.jump, endpoint].map(({ host, port }) => `${host} ${port}`).join('>')
    : JSON.stringify(endpoint)

/**
 * Identifies a set of SSH credentials, so that later attempts can skip credentials that the server has
 * rejected.
 */
export const getCredentialsKey = ({ endpoint }: RouteCandidate): string =>
  endpoint.kind === 'ssh' ? `${hopName(endpoint)} ${JSON.stringify(endpoint.auth)}` : JSON.stringify(endpoint)
