// Adds the always-on host's SSH key to the servers that it must log in to, and removes it again.
import type { BackupDestination } from '#shared/model/data/backupDestination.ts'
import type { Connection, Endpoint, SshAuth } from '#shared/model/connection.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { Core } from '#core/core.ts'
import { ADD_KEY_SCRIPT, REMOVE_KEY_SCRIPT } from '#core/hosts/authorizedKeys.ts'
import type { Host } from '#core/hosts/host.ts'
import type { RouteCandidate } from '#core/nodeConnections/routeCandidates.ts'
import type { EndpointSecrets } from '#core/store/endpointSecrets.ts'
import { resolveSshRoute } from '#core/ssh/sshRoute.ts'
import { owners } from '#core/store/secrets.ts'
import type { RemoteHost } from './remoteHost.ts'

export type AccessDeps = Pick<Core, 'transportDeps' | 'openHost' | 'nodeConnections' | 'store' | 'clusters'>
type KeyOwner = Pick<RemoteHost, 'key' | 'name'>
type Destination = Pick<BackupDestination, 'name' | 'place'>

/** An account whose authorized keys are edited. */
export interface Login {
  readonly where: string
  /** The address behind an SSH alias. */
  readonly address?: string
  use(task: (host: Host) => Promise<unknown>, signal: AbortSignal): Promise<unknown>
}

const SYNC_TIMEOUT_MS = 15_000
const EDIT_TIMEOUT_MS = 60_000

export const usesKeyAuth = ({ kind }: SshAuth): boolean =>
  kind === 'auto' || kind === 'agent' || kind === 'key'

/** Authorizes the key on every SSH hop of a cluster's connection. Returns a message for each failure. */
export async function authorizeOnCluster(
  { endpoint, secrets }: Omit<RouteCandidate, 'way'>,
  { key, name }: KeyOwner,
  deps: AccessDeps,
  signal: AbortSignal,
): Promise<string[]> {
  if (key === null) return []
  const failures = await editKeys(await listRouteLogins(endpoint, secrets, deps), ADD_KEY_SCRIPT, key, signal)
  return failures.map((failure) => `${name}’s SSH key was not added to ${failure}`)
}

/** Ignores failures on the node's own jump hosts, because the host may not need them. */
export async function authorizeOnNode(
  connectionId: string,
  nodeId: string,
  { way, endpoint, secrets }: RouteCandidate,
  { key }: KeyOwner,
  deps: AccessDeps,
  stop: AbortSignal,
): Promise<void> {
  if (key === null || endpoint.kind !== 'ssh') return
  const usesKey = usesKeyAuth(endpoint.auth)
  const logins = way === 'own' ? await listRouteLogins(endpoint, secrets, deps) : []
  await editKeys(usesKey ? logins.slice(0, -1) : logins, ADD_KEY_SCRIPT, key, stop)
  if (!usesKey) return
  const signal = withTimeout(stop, EDIT_TIMEOUT_MS)
  const host = await deps.nodeConnections.host(connectionId, nodeId, signal)
  await (await host.shell(signal)).runOrThrow(ADD_KEY_SCRIPT, { signal, input: key })
}

/** Ignores failures, because a server that offers only SFTP may accept the key already. */
export async function authorizeOnDestination(
  destination: Destination,
  { key }: KeyOwner,
  deps: AccessDeps,
  signal: AbortSignal,
): Promise<void> {
  if (key !== null)
    await editKeys(await listDestinationLogins(destination, deps), ADD_KEY_SCRIPT, key, signal)
}

/** Returns a message for each failure. */
export async function revokeKey(
  key: string,
  from: { readonly clusters: readonly Connection[]; readonly destinations: readonly Destination[] },
  deps: AccessDeps,
  signal: AbortSignal,
): Promise<string[]> {
  const logins = await Promise.all([
    ...from.clusters.map((connection) => listClusterLogins(connection, deps, signal)),
    ...from.destinations.map((destination) => listDestinationLogins(destination, deps)),
  ])
  const failures = await editKeys(logins.flat(), REMOVE_KEY_SCRIPT, key, signal)
  return failures.map((failure) => `The key was not removed from ${failure}`)
}

/** Returns `SERVER: REASON` for each failure. */
async function editKeys(
  logins: readonly Login[],
  script: string,
  key: string,
  stop: AbortSignal,
): Promise<string[]> {
  const signal = withTimeout(stop, EDIT_TIMEOUT_MS)
  const edit = async (host: Host) => (await host.shell(signal)).runOrThrow(script, { signal, input: key })
  const failures = await Promise.all(
    logins.map((login) =>
      login.use(edit, signal).then(
        () => [],
        (error: unknown) => [`${login.where}: ${errorMessage(error)}`],
      ),
    ),
  )
  return failures.flat()
}

async function listClusterLogins(
  { id, name, endpoint }: Connection,
  deps: AccessDeps,
  signal: AbortSignal,
): Promise<Login[]> {
  if (endpoint.kind !== 'ssh') return []
  const syncSignal = withTimeout(signal, SYNC_TIMEOUT_MS)
  const readNodes = async () => (await deps.clusters.get(id).feed.synced(syncSignal)).nodes.values()
  const nodes = await readNodes().then(
    (all) =>
      [...all].map((node): Login => ({
        where: node.hostname,
        use: async (task, limit) => task(await deps.nodeConnections.host(id, node.id, limit)),
      })),
    (): Login[] => [
      { where: `the nodes of ${name}`, use: () => Promise.reject(new Error('The cluster is unreachable.')) },
    ],
  )
  return [...(await listSavedLogins(id, endpoint, deps)), ...nodes]
}

export const listDestinationLogins = async (
  { name, place }: Destination,
  deps: AccessDeps,
): Promise<Login[]> =>
  place.kind === 'ssh' ? listSavedLogins(owners.destination(name), place.endpoint, deps) : []

const listSavedLogins = (owner: string, endpoint: Endpoint, deps: AccessDeps): Promise<Login[]> =>
  listRouteLogins(endpoint, deps.store.secrets.forEndpoint(owner, endpoint), deps)

/** Lists the hops that use a key: the target and its jump hosts. */
async function listRouteLogins(
  endpoint: Endpoint,
  secrets: EndpointSecrets,
  { openHost, transportDeps }: AccessDeps,
): Promise<Login[]> {
  if (endpoint.kind !== 'ssh') return []
  const route = await resolveSshRoute(endpoint, transportDeps)
  return route.flatMap(({ hop, host: address, index }, at) => {
    if (!usesKeyAuth(hop.auth)) return []
    // Leave out jump hosts that come from the SSH config, because Swarmdeck adds them again when it connects.
    const previousHops = route.slice(0, at).filter((each) => each.index <= endpoint.jump.length)
    const jump = index > endpoint.jump.length ? [] : previousHops.map((each) => each.hop)
    const hops = [index, ...previousHops.map((each) => each.index)].map((each) => secrets.hops[each] ?? null)
    const use: Login['use'] = async (task) => {
      const host = openHost({ ...endpoint, ...hop, jump }, { hops })
      try {
        await task(host)
      } finally {
        await host.close()
      }
    }
    return [{ where: hop.host, address, use }]
  })
}
