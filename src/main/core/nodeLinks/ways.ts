// Which ways may lead to a node, in the order they are tried. Pure.
import type { Endpoint, SshEndpoint, SshHop } from '../../../shared/model/connection.ts'
import type { NodeWay } from '../../../shared/model/nodeLink.ts'
import type { EndpointSecrets } from '../store/endpointSecrets.ts'
import { hopName } from '../endpoints/endpoint.ts'

export interface Candidate {
  readonly way: NodeWay
  readonly endpoint: Endpoint
  readonly secrets: EndpointSecrets
}

/** How the connection itself goes, with what ~/.ssh/config adds to it. */
export interface ConnectionWay {
  readonly endpoint: Endpoint
  readonly secrets: EndpointSecrets
  /** Its jump hosts, those that the configuration names for an alias too. */
  readonly jumps: readonly SshHop[]
  /** Key files that the configuration names for its host: the nodes' logins may want them as well. */
  readonly keyFiles: readonly string[]
  /** The OS account, who logs in at the other nodes of a local connection. */
  readonly user: string
  /** The manager to go through where that is not the connection's own: it stands in for that one. */
  readonly standIn?: Omit<Candidate, 'way'> | null
}

export interface NodeToReach {
  /** Its address in the swarm; empty where none is known. */
  readonly address: string
  readonly own: Omit<Candidate, 'way'> | null
  /** The way that worked last. */
  readonly remembered: NodeWay | null
  /** Whether the connection itself leads to it. */
  readonly connected: boolean
}

const sshPort = 22

/** Empty where nothing can be guessed. */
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
  // One simulated engine plays all nodes.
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

/** With a login that was given for this node: straight to its address, then through the manager in use. */
export function waysWith(
  login: SshHop,
  secret: string | null,
  connection: ConnectionWay,
): readonly Candidate[] {
  const straight = direct(login, login.host, connection, secret)
  const routes =
    connection.endpoint.kind === 'ssh' ? [straight, throughManager(straight, connection)] : [straight]
  // The password for sudo belongs to the connection's own login.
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

/** The jump hosts up to the manager in use, that one included, and their secrets. */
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

/** The connection's own login; at port 22 too where its own is another, and with the keys that its alias has. */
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

/** An address that means another machine than the one that says it is of no use. */
const isUsable = (address: string): boolean =>
  address !== '' &&
  address !== '0.0.0.0' &&
  address !== '::' &&
  address !== '::1' &&
  !address.startsWith('127.')

/** The same machine over the same hops: where one of these cannot be reached, no other can. */
export const routeOf = ({ endpoint }: Candidate): string =>
  endpoint.kind === 'ssh'
    ? [...endpoint.jump, endpoint].map(({ host, port }) => `${host} ${port}`).join('>')
    : JSON.stringify(endpoint)

/** The same login, proven the same way: where one of these is refused, every other is. */
export const loginOf = ({ endpoint }: Candidate): string =>
  endpoint.kind === 'ssh' ? `${hopName(endpoint)} ${JSON.stringify(endpoint.auth)}` : JSON.stringify(endpoint)
