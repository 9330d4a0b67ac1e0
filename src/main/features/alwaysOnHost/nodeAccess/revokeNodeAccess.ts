// Removes the always-on host's SSH key from a server that it no longer needs.
import { AppError } from '#shared/errors.ts'
import type { Endpoint } from '#shared/model/connection.ts'
import { isLoopbackOrUnspecified } from '#shared/network/addresses.ts'
import { shellQuote } from '#shared/text/shellQuote.ts'
import type { LeavingServer } from '#core/actions/hostAccess.ts'
import { REMOVE_KEY_SCRIPT } from '#core/hosts/authorizedKeys.ts'
import { hopsOf } from '#core/store/endpointSecrets.ts'
import { usesKeyAuth } from '../authorizeHost.ts'
import { readHostLinks, type WatchedCluster } from './grantNodeAccess.ts'

/** Prints the names in its input that resolve to this server. The first line has addresses that NAT may hide. */
const FIND_OWN_NAMES_SCRIPT = `
resolve() { echo "$1"; getent ahosts "$1" </dev/null | cut -d ' ' -f 1; }
read -r known
own=$(for name in $known $(hostname -I 2>/dev/null) $(uname -n); do resolve "$name"; done)
while read -r name; do
  if resolve "$name" | grep -qxF "$own"; then echo "$name"; fi
done`

/** Without the key, the command matches the comment that the installer gives it. */
export function formatRevokeCommand(hostName: string, key: string | null): string {
  const pattern = key?.split(' ')[1] ?? ` swarmdeck@${hostName}`
  const script = `/${pattern.replace(/[^\w+=@ -]/g, '.')}${key === null ? '$' : ''}/d`
  return `sed -i ${shellQuote(script)} ~/.ssh/authorized_keys`
}

/**
 * Returns a sentence about the result. Throws if the key should be removed, but was not.
 * @param mayBeNode true if the server can still be a node of a cluster
 */
export async function revokeNodeAccess(
  cluster: Pick<WatchedCluster, 'remote'>,
  server: LeavingServer,
  signal: AbortSignal,
  { mayBeNode = false } = {},
): Promise<string> {
  const { key, name } = cluster.remote
  if (key === null) return `${name} has no SSH key`
  const { uses, addresses } = await listUses(cluster, server, mayBeNode)
  const describe = (names: readonly string[]): string | null => {
    const use = uses.find(({ host }) => names.includes(host))
    return use === undefined ? null : `The key stays, because ${name} needs this server for ${use.purpose}`
  }
  const needed = describe(addresses)
  if (needed !== null) return needed
  const shell = await (await server.open(signal)).shell(signal)
  const input = [addresses.join(' '), ...new Set(uses.map(({ host }) => host)), ''].join('\n')
  const neededByAlias = describe(
    (await shell.runOrThrow(FIND_OWN_NAMES_SCRIPT, { signal, input })).split('\n'),
  )
  if (neededByAlias !== null) return neededByAlias
  await shell.runOrThrow(REMOVE_KEY_SCRIPT, { signal, input: key })
  return 'The key was removed'
}

/** Lists the servers that the host logs in to for other purposes, and the known addresses of `server`. */
async function listUses(cluster: Pick<WatchedCluster, 'remote'>, server: LeavingServer, mayBeNode: boolean) {
  const { client, name: hostName } = cluster.remote
  const uses: Array<{ host: string; purpose: string }> = []
  const addresses = [server.address]
  const add = (endpoint: Endpoint, purpose: string): void => {
    for (const { host, auth } of hopsOf(endpoint)) {
      const isSelf = host === 'localhost' || isLoopbackOrUnspecified(host)
      const self = server.name === hostName ? server.address : hostName
      if (usesKeyAuth(auth)) uses.push({ host: isSelf ? self : host, purpose })
    }
  }
  for (const { name, place } of await client.backups.destinations({}))
    if (place.kind === 'ssh') add(place.endpoint, `the backup destination “${name}”`)
  for (const { id, name, endpoint } of await client.connections.list()) {
    add(endpoint, `its connection to ${name}`)
    const links = await readHostLinks({ ...cluster, remoteId: id })
    if (mayBeNode && endpoint.kind === 'ssh' && links.length === 0)
      throw new AppError(
        'connection.notConnected',
        `${hostName} cannot check whether it is a node of ${name}.`,
      )
    for (const { nodeId, hostname, own } of links) {
      if (mayBeNode) uses.push({ host: hostname, purpose: `its connection to ${hostname}` })
      if (own?.kind !== 'ssh') continue
      if (nodeId === server.nodeId) addresses.push(own.host)
      else add(own, `its connection to ${hostname}`)
    }
  }
  return { uses, addresses }
}
