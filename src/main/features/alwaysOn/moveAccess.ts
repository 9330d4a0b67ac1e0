// Gives the always-on host access to a cluster and its backup destinations: endpoints, host keys and authorized keys.
import { z } from 'zod'
import { configuredWay, type WayHop } from '../../core/ssh/configuredWay.ts'
import { hostKeyOf, readHostKeyRecord } from '../../core/ssh/hostKeys.ts'
import { AppError } from '../../../shared/errors.ts'
import type { BackupPlace } from '../../../shared/model/backupDestination.ts'
import type { Connection, SshAuth, SshEndpoint } from '../../../shared/model/connection.ts'
import { errorMessage } from '../../../shared/util/errorMessage.ts'
import type { Host } from '../../core/hosts/host.ts'
import type { Core } from '../../core/core.ts'
import type { EndpointSecrets } from '../../core/store/endpointSecrets.ts'
import { owners } from '../../core/store/secrets.ts'
import { waitUntil } from '../../core/jobs/waitUntil.ts'
import type { FarHost } from './farHost.ts'
import type { DestinationMatch } from './matchDestinations.ts'
import type { StackParts } from './moveStacks.ts'

export type AccessDeps = Pick<Core, 'linkDeps' | 'openHost' | 'nodeLinks'> &
  Pick<StackParts, 'store' | 'clusters'>

/** Appends a key to the user's authorized_keys, unless it is already there. */
const acceptKey = `
umask 077
key=$(cat)
file=~/.ssh/authorized_keys
mkdir -p ~/.ssh && touch "$file"
grep -qxF "$key" "$file" && exit 0
[ -z "$(tail -c 1 "$file")" ] || echo >>"$file"
printf '%s\\n' "$key" >>"$file"
`
const SYNC_TIMEOUT_MS = 15_000

/** The location without this computer's SSH aliases and keys. */
export async function remotePlace(
  place: BackupPlace,
  secrets: EndpointSecrets,
  { linkDeps }: AccessDeps,
): Promise<BackupPlace> {
  if (place.kind !== 'ssh' || place.endpoint.kind !== 'ssh') return place
  const way = await configuredWay(place.endpoint, linkDeps)
  return { ...place, endpoint: farEndpoint(place.endpoint, way, secrets) }
}

/** The host tests the destination before saving it. An SSH destination must already accept the host's key. */
export async function addDestination(
  { destination: { name, place, encrypted }, remoteName }: DestinationMatch,
  far: FarHost,
  parts: AccessDeps,
): Promise<void> {
  const { secrets } = parts.store
  const owner = owners.destination(name)
  const passphrase = secrets.one(owners.destinationPassphrase(name)) ?? undefined
  if (encrypted && passphrase === undefined)
    throw new AppError('input.invalid', 'Its passphrase is not stored on this computer.')
  const draft = { name: remoteName, place, passphrase, isNew: true }
  const there =
    place.kind === 'ssh'
      ? { place: await remotePlace(place, secrets.of(owner, place.endpoint), parts) }
      : { secretKey: secrets.one(owner) ?? undefined }
  await trusting(() => far.client.backups.saveDestination({ ...draft, ...there }), far, parts)
}

/** This computer's private keys are never copied, because the host has its own key. */
export const isByKey = ({ kind }: SshAuth): boolean => kind === 'auto' || kind === 'agent' || kind === 'key'

/** The same route, without this computer's SSH aliases and keys. */
export function farEndpoint(
  endpoint: SshEndpoint,
  way: readonly WayHop[],
  secrets: EndpointSecrets,
): SshEndpoint {
  const hops = way.map(({ hop, host, port, index }) => ({
    ...hop,
    host,
    port,
    auth: isByKey(hop.auth)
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

/** Makes the always-on host trust an unknown SSH host key if this computer already trusts it. */
async function trustKnown(error: unknown, far: FarHost, { linkDeps }: AccessDeps): Promise<boolean> {
  if (!(error instanceof AppError) || error.code !== 'ssh.hostKeyUnknown') return false
  const { data: at } = unknownKey.safeParse(error.details)
  if (at === undefined) return false
  const pinned = linkDeps.pinnedElsewhere?.(at.host, at.port) ?? []
  const record = await readHostKeyRecord(at, linkDeps, pinned)
  const key = hostKeyOf(Buffer.from(at.key.split(' ')[1] ?? '', 'base64'))
  if (record.verdict(key).kind !== 'known') return false
  await far.client.connections.trustHostKey({ ...at, remember: 'app' })
  return true
}

/** Retries `attempt` after each unknown SSH host key along the route that can be trusted. */
export async function trusting<T>(attempt: () => Promise<T>, far: FarHost, parts: AccessDeps): Promise<T> {
  for (;;) {
    try {
      return await attempt()
    } catch (error) {
      if (!(await trustKnown(error, far, parts))) throw error
    }
  }
}

/** Trusts the SSH host keys of the other nodes. The user confirms any remaining keys on the host's Nodes page. */
export async function trustNodes(
  connectionId: string,
  far: FarHost,
  parts: AccessDeps,
  signal: AbortSignal,
): Promise<void> {
  const test = () => far.client.nodes.testLink({ connectionId }, { signal })
  try {
    // The host has only just connected, so it may not know the nodes yet.
    const links = await waitUntil({
      read: test,
      isDone: ({ length }) => length > 0,
      intervalMs: 500,
      signal,
      attemptAfterAbort: true,
    })
    const failed = links.flatMap(({ state }) => (state.state === 'failed' ? [state.error] : []))
    const trusted = await Promise.all(failed.map((error) => trustKnown(AppError.fromData(error), far, parts)))
    if (trusted.includes(true)) await test()
  } catch (error) {
    parts.linkDeps.log('info', 'The node connections could not be tested on the always-on host', {
      error: String(error),
    })
  }
}

/** Authorizes the host's public key on each hop of the route and on all nodes. Returns a message for each failure. */
export async function letIn(
  { id, endpoint }: Connection,
  way: readonly WayHop[],
  secrets: EndpointSecrets,
  { key, name }: FarHost,
  { clusters, openHost, nodeLinks }: AccessDeps,
  signal: AbortSignal,
): Promise<string[]> {
  if (key === null || endpoint.kind !== 'ssh') return []
  const accept = async (host: Host): Promise<void> => {
    await (await host.shell(signal)).must(acceptKey, { signal, input: key })
  }
  const onWay = way.flatMap(({ hop, index }, at) => {
    if (!isByKey(hop.auth)) return []
    // Hops from the SSH config resolve their own jump hosts.
    const before = way.slice(0, at).filter((each) => each.index <= endpoint.jump.length)
    const jump = index > endpoint.jump.length ? [] : before.map((each) => each.hop)
    const known = [index, ...before.map((each) => each.index)].map((each) => secrets.hops[each] ?? null)
    const reach = async (): Promise<void> => {
      const host = openHost({ ...endpoint, ...hop, jump }, { hops: known })
      try {
        await accept(host)
      } finally {
        await host.close()
      }
    }
    return [{ where: hop.host, reach }]
  })
  const soon = AbortSignal.any([signal, AbortSignal.timeout(SYNC_TIMEOUT_MS)])
  const picture = await clusters
    .get(id)
    .feed.synced(soon)
    .catch(() => null)
  const onNodes = [...(picture?.nodes.values() ?? [])].map((node) => ({
    where: node.hostname,
    reach: async () => accept(await nodeLinks.host(id, node.id, signal)),
  }))
  const tried = await Promise.all(
    [...onWay, ...onNodes].map(({ where, reach }) =>
      reach().then(
        () => [],
        (error: unknown) => [`The key of ${name} was not added to ${where}: ${errorMessage(error)}`],
      ),
    ),
  )
  const missed =
    picture === null ? [`The nodes are unreachable, so the key of ${name} has not been added to them`] : []
  return [...tried.flat(), ...missed]
}
