// Gives the always-on host access to a cluster and its backup destinations. This module converts endpoints,
// copies trusted SSH host keys, and authorizes the SSH key of the always-on host.
import { z } from 'zod'
import { resolveSshRoute, type RouteHop } from '../../core/ssh/sshRoute.ts'
import { parseHostKey, readHostKeyRecord } from '../../core/ssh/hostKeys.ts'
import { AppError } from '../../../shared/errors.ts'
import type { BackupLocation } from '../../../shared/model/backupDestination.ts'
import type { Connection, SshAuth, SshEndpoint } from '../../../shared/model/connection.ts'
import { errorMessage } from '../../../shared/util/errorMessage.ts'
import { ADD_KEY_SCRIPT } from '../../core/hosts/authorizedKeys.ts'
import type { Host } from '../../core/hosts/host.ts'
import type { Core } from '../../core/core.ts'
import type { EndpointSecrets } from '../../core/store/endpointSecrets.ts'
import { owners } from '../../core/store/secrets.ts'
import { waitUntil } from '../../core/jobs/waitUntil.ts'
import type { RemoteHost } from './remoteHost.ts'
import type { DestinationMatch } from './matchDestinations.ts'
import type { StackDeps } from './moveStacks.ts'

export type AccessDeps = Pick<Core, 'transportDeps' | 'openHost' | 'nodeConnections'> &
  Pick<StackDeps, 'store' | 'clusters'>

const SYNC_TIMEOUT_MS = 15_000

/**
 * Converts a backup location so that it no longer depends on this computer's SSH aliases and private keys.
 */
export async function toRemoteLocation(
  location: BackupLocation,
  secrets: EndpointSecrets,
  { transportDeps }: AccessDeps,
): Promise<BackupLocation> {
  if (location.kind !== 'ssh' || location.endpoint.kind !== 'ssh') return location
  const route = await resolveSshRoute(location.endpoint, transportDeps)
  return { ...location, endpoint: toRemoteEndpoint(location.endpoint, route, secrets) }
}

/**
 * Saves a backup destination on the always-on host. The host tests it before saving, so an SSH destination
 * must already accept the host's login.
 */
export async function addDestination(
  { destination: { name, place: location, encrypted, incremental }, remoteName }: DestinationMatch,
  remote: RemoteHost,
  deps: AccessDeps,
): Promise<void> {
  const { secrets } = deps.store
  const owner = owners.destination(name)
  const passphrase = secrets.get(owners.destinationPassphrase(name)) ?? undefined
  if (encrypted && passphrase === undefined)
    throw new AppError('input.invalid', 'The backup destination’s passphrase is not stored on this computer.')
  const draft = { name: remoteName, place: location, passphrase, incremental, isNew: true }
  const overrides =
    location.kind === 'ssh'
      ? { place: await toRemoteLocation(location, secrets.forEndpoint(owner, location.endpoint), deps) }
      : { secretKey: secrets.get(owner) ?? undefined }
  await withHostKeyTrust(
    () => remote.client.backups.saveDestination({ ...draft, ...overrides }),
    remote,
    deps,
  )
}

export const usesKeyAuth = ({ kind }: SshAuth): boolean =>
  kind === 'auto' || kind === 'agent' || kind === 'key'

/**
 * Converts an endpoint for use on the always-on host. SSH aliases are resolved. This computer's private keys
 * are never copied, because the always-on host logs in with its own key.
 */
export function toRemoteEndpoint(
  endpoint: SshEndpoint,
  route: readonly RouteHop[],
  secrets: EndpointSecrets,
): SshEndpoint {
  const hops = route.map(({ hop, host, port, index }) => ({
    ...hop,
    host,
    port,
    auth: usesKeyAuth(hop.auth)
      ? ({ kind: 'auto' } as const)
      : hop.auth.kind === 'password'
        ? ({ kind: 'password', password: secrets.hops[index] ?? null } as const)
        : hop.auth,
  }))
  const target = hops.at(-1) ?? endpoint
  const { host, port, user, auth, hostKey } = target
  const sudoPassword = secrets.sudo ?? undefined
  return { ...endpoint, host, port, user, auth, hostKey, jump: hops.slice(0, -1), sudoPassword }
}

const unknownKey = z.object({
  host: z.string(),
  port: z.number(),
  gate: z.string().optional(),
  key: z.string(),
})

/** Copies a server's SSH host key to the always-on host, if this computer already trusts the key. */
async function trustIfKnownLocally(
  error: unknown,
  remote: RemoteHost,
  { transportDeps }: AccessDeps,
): Promise<boolean> {
  if (!(error instanceof AppError) || error.code !== 'ssh.hostKeyUnknown') return false
  const { data: at } = unknownKey.safeParse(error.details)
  if (at === undefined) return false
  const pinned = transportDeps.pinnedElsewhere?.(at.host, at.port) ?? []
  const record = await readHostKeyRecord(at, transportDeps, pinned)
  const key = parseHostKey(Buffer.from(at.key.split(' ')[1] ?? '', 'base64'))
  if (record.verdict(key).kind !== 'known') return false
  await remote.client.connections.trustHostKey({ ...at, remember: 'app' })
  return true
}

/**
 * Runs `attempt`. If it fails on an unknown SSH host key that this computer trusts, copies the key to the
 * always-on host and retries.
 */
export async function withHostKeyTrust<T>(
  attempt: () => Promise<T>,
  remote: RemoteHost,
  deps: AccessDeps,
): Promise<T> {
  for (;;) {
    try {
      return await attempt()
    } catch (error) {
      if (!(await trustIfKnownLocally(error, remote, deps))) throw error
    }
  }
}

/**
 * Copies the SSH host keys of the nodes to the always-on host, if this computer already trusts them. The
 * user must confirm any other keys on the Nodes page.
 */
export async function trustNodes(
  connectionId: string,
  remote: RemoteHost,
  deps: AccessDeps,
  signal: AbortSignal,
): Promise<void> {
  const test = () => remote.client.nodes.testLink({ connectionId }, { signal })
  try {
    // The always-on host has only just connected, so it may not know the nodes yet.
    const links = await waitUntil({
      read: test,
      isDone: ({ length }) => length > 0,
      intervalMs: 500,
      signal,
      attemptAfterAbort: true,
    })
    const failed = links.flatMap(({ state }) => (state.state === 'failed' ? [state.error] : []))
    const trusted = await Promise.all(
      failed.map((error) => trustIfKnownLocally(AppError.fromData(error), remote, deps)),
    )
    if (trusted.includes(true)) await test()
  } catch (error) {
    deps.transportDeps.log('info', 'The always-on host’s connections to the nodes could not be tested', {
      error: String(error),
    })
  }
}

/** Authorizes the always-on host's SSH key on every SSH hop and node. Returns a message for each failure. */
export async function authorizeAlwaysOnKey(
  { id, endpoint }: Connection,
  route: readonly RouteHop[],
  secrets: EndpointSecrets,
  { key, name }: RemoteHost,
  { clusters, openHost, nodeConnections }: AccessDeps,
  signal: AbortSignal,
): Promise<string[]> {
  if (key === null || endpoint.kind !== 'ssh') return []
  const authorize = async (host: Host): Promise<void> => {
    await (await host.shell(signal)).runOrThrow(ADD_KEY_SCRIPT, { signal, input: key })
  }
  const routeTargets = route.flatMap(({ hop, index }, at) => {
    if (!usesKeyAuth(hop.auth)) return []
    // Leave out jump hosts that come from the SSH config, because Swarmdeck adds them again when it connects.
    const previousHops = route.slice(0, at).filter((each) => each.index <= endpoint.jump.length)
    const jump = index > endpoint.jump.length ? [] : previousHops.map((each) => each.hop)
    const hopSecrets = [index, ...previousHops.map((each) => each.index)].map(
      (each) => secrets.hops[each] ?? null,
    )
    const connectAndAuthorize = async (): Promise<void> => {
      const host = openHost({ ...endpoint, ...hop, jump }, { hops: hopSecrets })
      try {
        await authorize(host)
      } finally {
        await host.close()
      }
    }
    return [{ where: hop.host, reach: connectAndAuthorize }]
  })
  const syncSignal = AbortSignal.any([signal, AbortSignal.timeout(SYNC_TIMEOUT_MS)])
  const state = await clusters
    .get(id)
    .feed.synced(syncSignal)
    .catch(() => null)
  const nodeTargets = [...(state?.nodes.values() ?? [])].map((node) => ({
    where: node.hostname,
    reach: async () => authorize(await nodeConnections.host(id, node.id, signal)),
  }))
  const problems = await Promise.all(
    [...routeTargets, ...nodeTargets].map(({ where, reach: connectAndAuthorize }) =>
      connectAndAuthorize().then(
        () => [],
        (error: unknown) => [`${name}’s SSH key was not added to ${where}: ${errorMessage(error)}`],
      ),
    ),
  )
  const syncProblems =
    state === null ? [`The nodes are unreachable, so ${name}’s SSH key has not been added to them`] : []
  return [...problems.flat(), ...syncProblems]
}
