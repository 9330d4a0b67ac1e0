// Pure functions that list the possible routes to a node, in the order in which to try them.
import type { Endpoint, SshEndpoint, SshHop } from '../../../shared/model/connection.ts'
import type { NodeWay } from '../../../shared/model/nodeLink.ts'
import type { EndpointSecrets } from '../store/endpointSecrets.ts'
import { hopName } from '../endpoints/endpoint.ts'

export interface Candidate {
  readonly way: NodeWay
  readonly endpoint: Endpoint
  readonly secrets: EndpointSecrets
}

/** The route of the cluster connection, including settings from ~/.ssh/config. */
export interface ConnectionWay {
  readonly endpoint: Endpoint
  readonly secrets: EndpointSecrets
  /** Includes jump hosts that the SSH config defines for an alias. */
  readonly jumps: readonly SshHop[]
  /** Key files that the SSH config lists for this host. The other nodes may accept them too. */
  readonly keyFiles: readonly string[]
  /** The local OS user, which a local connection uses to log in to the other nodes. */
  readonly user: string
  /** During a failover, the manager to use as the jump host instead of the saved one. */
  readonly standIn?: Omit<Candidate, 'way'> | null
}

export interface NodeToReach {
  /** The node's swarm address, or an empty string if unknown. */
  readonly address: string
  readonly own: Omit<Candidate, 'way'> | null
  /** The last route that worked. */
  readonly remembered: NodeWay | null
  /** Whether the cluster connection points to this node. */
  readonly connected: boolean
}

const sshPort = 22

/** Returns an empty list if no route can be derived. */
export function waysTo(node: NodeToReach, connection: ConnectionWay): readonly Candidate[] {
  const guessed = [
    ...(node.connected
      ? [{ way: 'connection' as const, endpoint: connection.endpoint, secrets: connection.secrets }]
      : []),
    ...byAddress(node, connection),
  ]
  const preferred = guessed.filter(({ way }) => way === node.remembered)
  const others = guessed.filter(({ way }) => way !== node.remembered)
  const own = node.own === null ? [] : [{ way: 'own' as const, ...node.own }]
  return [...own, ...preferred, ...others]
}

function byAddress(node: NodeToReach, connection: ConnectionWay): readonly Candidate[] {
  const { endpoint, secrets } = connection
  // One simulated engine serves all nodes.
  if (endpoint.kind === 'demo') return node.connected ? [] : [{ way: 'direct', endpoint, secrets }]
  if (!isUsable(node.address)) return []
  if (endpoint.kind === 'local')
    return node.connected ? [] : [direct(plainLogin(connection.user), node.address, connection, null)]
  if (endpoint.kind !== 'ssh') return []
  const logins = loginsLike(endpoint, connection.keyFiles)
  const secret = secrets.hops[0] ?? null
  const straight = logins.map((login) => direct(login, node.address, connection, secret))
  if (node.connected) return node.address === endpoint.host ? [] : straight
  return [...straight, ...straight.map((way) => throughManager(way, connection))]
}

/** Returns the routes for a node's custom login: first direct, then through the current manager. */
export function waysWith(
  login: SshHop,
  secret: string | null,
  connection: ConnectionWay,
): readonly Candidate[] {
  const straight = direct(login, login.host, connection, secret)
  const routes =
    connection.endpoint.kind === 'ssh' ? [straight, throughManager(straight, connection)] : [straight]
  // Omit the sudo password, which belongs to the cluster connection's user.
  return routes.map(({ endpoint, secrets }) => ({ way: 'own', endpoint, secrets: { hops: secrets.hops } }))
}

function throughManager({ endpoint, secrets }: ReturnType<typeof direct>, connection: ConnectionWay) {
  const gate = gateOf(connection)
  return {
    way: 'throughManager' as const,
    endpoint: { ...endpoint, jump: gate.jump },
    secrets: { ...secrets, hops: [secrets.hops[0] ?? null, ...gate.secrets] },
  }
}

/** Returns the jump hosts up to and including the current manager, with their secrets. */
function gateOf({ endpoint, secrets, jumps, standIn }: ConnectionWay): {
  readonly jump: SshHop[]
  readonly secrets: ReadonlyArray<string | null>
} {
  const manager = standIn?.endpoint.kind === 'ssh' ? standIn.endpoint : endpoint
  if (manager.kind !== 'ssh') return { jump: [], secrets: [] }
  const before = manager === endpoint ? jumps : manager.jump
  const { hops } = manager === endpoint ? secrets : (standIn?.secrets ?? secrets)
  return {
    jump: [...before, hopOf(manager)],
    secrets: [...before.map((_, at) => hops[at + 1] ?? null), hops[0] ?? null],
  }
}

/** Combines the connection's login with its own port and port 22, and with each key file of its alias. */
function loginsLike(endpoint: SshEndpoint, keyFiles: readonly string[]): readonly SshHop[] {
  const login = hopOf(endpoint)
  const keys = endpoint.auth.kind === 'auto' ? keyFiles : []
  const auths = [login.auth, ...keys.map((path) => ({ kind: 'key' as const, path }))]
  const ports = [...new Set([endpoint.port, sshPort])]
  return ports.flatMap((port) => auths.map((auth) => ({ ...login, port, auth, hostKey: null })))
}

function direct(
  login: SshHop,
  address: string,
  { endpoint, jumps, secrets }: ConnectionWay,
  secret: string | null,
): { way: 'direct'; endpoint: SshEndpoint; secrets: EndpointSecrets } {
  const socket = endpoint.kind === 'ssh' ? endpoint.socket : '/var/run/docker.sock'
  return {
    way: 'direct',
    endpoint: { ...login, kind: 'ssh', host: address, jump: [...jumps], socket },
    secrets: {
      hops: [secret, ...jumps.map((_, at) => secrets.hops[at + 1] ?? null)],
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
const plainLogin = (user: string): SshHop => ({
  host: '',
  port: sshPort,
  user,
  auth: { kind: 'auto' },
  hostKey: null,
})

/** Loopback and unspecified addresses do not identify a remote node. */
const isUsable = (address: string): boolean =>
  address !== '' &&
  address !== '0.0.0.0' &&
  address !== '::' &&
  address !== '::1' &&
  !address.startsWith('127.')

/** Candidates with the same key use the same hosts and ports, so if one is unreachable, all are. */
export const routeOf = ({ endpoint }: Candidate): string =>
  endpoint.kind === 'ssh'
    ? [...endpoint.jump, endpoint].map(({ host, port }) => `${host} ${port}`).join('>')
    : JSON.stringify(endpoint)

/** Candidates with the same key use the same credentials, so if one is rejected, all are. */
export const loginOf = ({ endpoint }: Candidate): string =>
  endpoint.kind === 'ssh' ? `${hopName(endpoint)} ${JSON.stringify(endpoint.auth)}` : JSON.stringify(endpoint)
