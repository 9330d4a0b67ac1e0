// Gives the always-on host access to a cluster and its backup destinations. This module converts endpoints
// and copies trusted SSH host keys.
import { z } from 'zod'
import { resolveSshRoute, type RouteHop } from '#core/ssh/sshRoute.ts'
import { parseHostKey, readHostKeyRecord } from '#core/ssh/hostKeys.ts'
import { AppError } from '#shared/errors.ts'
import type { BackupLocation } from '#shared/model/data/backupDestination.ts'
import type { SshEndpoint } from '#shared/model/connection.ts'
import type { Client } from '#shared/contract/index.ts'
import { authorizeOnDestination, usesKeyAuth, type AccessDeps } from './authorizeHost.ts'
import type { EndpointSecrets } from '#core/store/endpointSecrets.ts'
import { owners } from '#core/store/secrets.ts'
import type { RemoteHost } from './remoteHost.ts'
import type { DestinationMatch } from './matchDestinations.ts'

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

/** Lists an app's backup destinations, each with its location as another computer would see it. */
export const resolveDestinations = async (client: Client, deps: AccessDeps) =>
  Promise.all(
    (await client.backups.destinations({})).map(async (destination) => ({
      destination,
      resolved: await toRemoteLocation(destination.place, { hops: [] }, deps).catch(() => destination.place),
    })),
  )

/** Saves a backup destination on the always-on host, which tests it first. */
export async function addDestination(
  { destination: { name, place: location, encrypted, incremental }, remoteName, state }: DestinationMatch,
  remote: RemoteHost,
  deps: AccessDeps,
  signal: AbortSignal,
): Promise<void> {
  const { secrets } = deps.store
  const owner = owners.destination(name)
  const passphrase = secrets.get(owners.destinationPassphrase(name)) ?? undefined
  if (encrypted && passphrase === undefined)
    throw new AppError('input.invalid', 'The backup destination’s passphrase is not stored on this computer.')
  await authorizeOnDestination({ name, place: location }, remote, deps, signal)
  const draft = { name: remoteName, place: location, passphrase, incremental, isNew: state !== 'found' }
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
  server: RouteHop | undefined,
): Promise<boolean> {
  if (!(error instanceof AppError) || error.code !== 'ssh.hostKeyUnknown') return false
  const { data: at } = unknownKey.safeParse(error.details)
  if (at === undefined) return false
  const key = parseHostKey(Buffer.from(at.key.split(' ')[1] ?? '', 'base64'))
  const isKnownAs = async (target: Parameters<typeof readHostKeyRecord>[0], saved?: RouteHop) => {
    const pins = [...(transportDeps.savedFingerprints?.(target.host, target.port) ?? [])]
    if (saved?.hop.hostKey) pins.push(saved.hop.hostKey)
    const record = await readHostKeyRecord(target, transportDeps, pins, saved?.settings.knownHostsFiles)
    return record.verdict(key).kind === 'known'
  }
  if (!(await isKnownAs(at)) && !(server && (await isKnownAs(server.knownAs, server)))) return false
  await remote.client.connections.trustHostKey({ ...at, remember: 'app' })
  return true
}

/**
 * Runs `attempt`. If it fails on an unknown SSH host key that this computer trusts, copies the key to the
 * always-on host and retries.
 * @param server this computer's route to the same server, which the host may reach at another address
 */
export async function withHostKeyTrust<T>(
  attempt: () => Promise<T>,
  remote: RemoteHost,
  deps: AccessDeps,
  server?: RouteHop,
): Promise<T> {
  for (;;) {
    try {
      return await attempt()
    } catch (error) {
      if (!(await trustIfKnownLocally(error, remote, deps, server))) throw error
    }
  }
}
