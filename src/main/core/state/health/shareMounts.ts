// Checks the NFS and CIFS volumes that are mounted on one node. It uses shell commands instead of the Docker
// API, because Docker cannot list volumes while a share is hanging.
import { AppError } from '#shared/errors.ts'
import type { MountedShare } from '#shared/model/data/networkShare.ts'
import { mountOption } from '#shared/storage/shareOptions.ts'
import { shellQuote } from '#shared/text/shellQuote.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { Host, Shell } from '../../hosts/host.ts'
import { hungShareRemedy, listNames } from './shareFindings.ts'
import { runAsRootIfPossible } from '../../hosts/runAsRootIfPossible.ts'
import { STALE_HANDLE } from './mountFailure.ts'

export type NodeShare = Omit<MountedShare, 'nodeId'>

interface Mount extends Pick<NodeShare, 'address' | 'server' | 'volumes' | 'readOnly'> {
  /** The volume's folder on the node's local disk. The share is mounted on its `_data` subfolder. */
  readonly folder: string
  /** Null if the share does not use TCP. */
  readonly endpoint: { readonly host: string; readonly port: number } | null
}

const STAT_TIMEOUT_SECONDS = 5
const PORT_TIMEOUT_SECONDS = 3
const MAX_SHARES_PER_NODE = 50
/** The longest that a whole check may take, including its SSH round trips. */
export const SHARE_CHECK_TIMEOUT_MS = 25_000

/** Checks the node's mounted shares. Without root, only checks that the file servers' ports are open. */
export async function checkShareMounts(
  host: Host,
  signal: AbortSignal,
  timeoutSeconds = STAT_TIMEOUT_SECONDS,
): Promise<NodeShare[]> {
  const shell = await host.shell(signal)
  const mounts = parseMounts(await shell.runOrThrow('mount -t nfs,nfs4,cifs,smb3', { signal }))
  if (mounts.length === 0) return []
  const output = (await runAsRootIfPossible(host, statScript(mounts, timeoutSeconds), signal))?.stdout ?? ''
  const stats = mounts.map((mount, index) => ({ mount, stat: parseStat(output, index) }))
  const unverified = stats.flatMap(({ mount, stat }) => (stat.state === 'ok' ? [] : [mount]))
  const ports = await checkPorts(shell, unverified, signal)
  return stats.map(({ mount, stat }): NodeShare => {
    const { address, server, volumes, readOnly } = mount
    const share = { address, server, volumes, readOnly, totalBytes: null, freeBytes: null, problem: null }
    if (stat.state === 'ok') return { ...share, totalBytes: stat.totalBytes, freeBytes: stat.freeBytes }
    if (stat.state === 'failed' && STALE_HANDLE.test(stat.error ?? ''))
      return { ...share, problem: 'the file handle is stale', isStale: true }
    const port = ports.get(endpointKey(mount))
    const name = `port ${mount.endpoint?.port}`
    if (port === 'silent') return { ...share, problem: `${name} is not responding` }
    if (port === 'closed') return { ...share, problem: `${name} is closed or unreachable` }
    if (stat.state === 'unknown') return share
    const reason = stat.error ?? `requests get no response within ${timeoutSeconds} s`
    return { ...share, problem: port === 'open' ? `${name} is open, but ${reason}` : reason }
  })
}

/**
 * Returns an error that names the node's unresponsive shares. Returns null if all shares respond or the
 * check cannot run.
 */
export async function findShareHang(
  host: Host,
  hostname: string,
  signal: AbortSignal,
): Promise<AppError | null> {
  const timeoutSignal = withTimeout(signal, SHARE_CHECK_TIMEOUT_MS)
  const hung = (await checkShareMounts(host, timeoutSignal).catch(() => [])).filter(
    ({ problem, isStale }) => problem !== null && isStale !== true,
  )
  const [first] = hung
  if (first === undefined) return null
  const servers = [...new Set(hung.map(({ server }) => server))]
  const shares = hung.map(({ address }) => address)
  return new AppError(
    'volume.mountFailed',
    `Docker on ${hostname} is waiting for ${listNames(shares)}, because the file server ${listNames(servers)} is not responding: ${first.problem}.`,
    { hint: hungShareRemedy(listNames(servers)), details: { servers, shares } },
  )
}

/** Parses the output of `mount`. Volumes with the same address count as one share. */
export function parseMounts(output: string): Mount[] {
  const mounts = new Map<string, Mount>()
  for (const line of output.split('\n')) {
    const [, device, folder, volume, type, o = ''] =
      /^(.+) on (\/.*\/volumes\/([^/]+))\/_data type (nfs4?|cifs|smb3) \((.*)\)$/.exec(line) ?? []
    if (device === undefined || folder === undefined || volume === undefined) continue
    const option = (name: string): string | null => mountOption({ o }, name)
    const isNfs = type?.startsWith('nfs') === true
    const deviceHost = (isNfs ? /^(.*?):\//.exec(device)?.[1] : device.split('/')[2]) ?? ''
    const server = deviceHost.replace(/^\[|\]$/g, '') || (option('addr') ?? '')
    const address = device.startsWith(':') ? `${server}${device}` : device
    const existing = mounts.get(address)
    const port = Number(option('port')) || (isNfs ? 2049 : 445)
    mounts.set(address, {
      address,
      server,
      folder,
      volumes: [...new Set([...(existing?.volumes ?? []), volume])],
      readOnly: option('ro') !== null && existing?.readOnly !== false,
      endpoint: (option('proto') ?? 'tcp').startsWith('tcp')
        ? { host: option('addr') ?? server, port }
        : null,
    })
  }
  // Interleave the shares by server, so that every server is still checked if the list is truncated.
  return [...Map.groupBy(mounts.values(), ({ server }) => server).values()]
    .flatMap((shares) => shares.map((mount, position) => ({ mount, turn: position })))
    .sort((a, b) => a.turn - b.turn)
    .slice(0, MAX_SHARES_PER_NODE)
    .map(({ mount }) => mount)
}

/**
 * Probes each share with `stat -f`, which always contacts the server. `stat` runs in the background, because
 * it may hang and be impossible to kill. Each probe locks the volume's folder, so later checks do not start
 * another `stat` while one is hanging.
 */
const statScript = (mounts: readonly Mount[], seconds: number): string =>
  [
    'command -v timeout >/dev/null || exit 0',
    `lock() { ! command -v flock >/dev/null || timeout -s KILL ${seconds} flock 9; }`,
    `measure() { exec 9<"$1" && lock && exec timeout -s KILL ${seconds} stat -f -c '%T %S %b %a' "$1/_data"; }`,
    `check() { echo "stat $1 $( (measure "$2" 2>&1 &) | timeout ${seconds} head -n 1)"; }`,
    ...mounts.map(({ folder }, index) => `check ${index} ${shellQuote(folder)} &`),
    'wait',
  ].join('\n')

type Stat =
  | { readonly state: 'ok'; readonly totalBytes: number; readonly freeBytes: number }
  | { readonly state: 'failed'; readonly error: string | null }
  | { readonly state: 'unknown' }

function parseStat(output: string, index: number): Stat {
  const text = new RegExp(`^stat ${index} (.*)$`, 'm').exec(output)?.[1]
  if (text === undefined) return { state: 'unknown' }
  // The pattern matches only network file system types. If `stat` reports another type, the share was
  // unmounted between listing the mounts and running `stat`.
  const [, size, total, free] = /^(?:nfs|cifs|smb|UNKNOWN)\S* (\d+) (\d+) (\d+)$/.exec(text) ?? []
  if (size !== undefined)
    return { state: 'ok', totalBytes: Number(size) * Number(total), freeBytes: Number(size) * Number(free) }
  if (/^$|Killed/.test(text)) return { state: 'failed', error: null }
  const error = /Stale (?:NFS )?file handle|Input\/output error|I\/O error|Host is down|timed out/.exec(text)
  return error === null ? { state: 'unknown' } : { state: 'failed', error: `requests fail (${error[0]})` }
}

const endpointKey = ({ endpoint }: Mount): string => `${endpoint?.host} ${endpoint?.port}`

/** Opens one TCP connection to each file server. Reports nothing if the node has neither bash nor nc. */
async function checkPorts(
  shell: Shell,
  mounts: readonly Mount[],
  signal: AbortSignal,
): Promise<ReadonlyMap<string, 'open' | 'silent' | 'closed'>> {
  const endpoints = [...new Map(mounts.map((mount) => [endpointKey(mount), mount.endpoint])).values()]
  const checks = endpoints.flatMap((each) =>
    each === null ? [] : [`check ${shellQuote(each.host)} ${each.port} &`],
  )
  if (checks.length === 0) return new Map()
  const script = [
    'connect() {',
    `  if command -v bash >/dev/null; then timeout ${PORT_TIMEOUT_SECONDS} bash -c 'exec 3<>"/dev/tcp/$0/$1"' "$1" "$2"`,
    `  else timeout ${PORT_TIMEOUT_SECONDS} nc -z "$1" "$2"; fi`,
    '}',
    'check() { connect "$1" "$2" 2>/dev/null; echo "port $1 $2 $?"; }',
    ...checks,
    'wait',
  ].join('\n')
  const { stdout } = await shell.run(script, { signal })
  // GNU timeout exits with 124, BusyBox's with 143.
  const states = { 0: 'open', 1: 'closed', 124: 'silent', 143: 'silent' } as const
  return new Map(
    Object.entries(states).flatMap(([status, state]) =>
      [...stdout.matchAll(new RegExp(`^port (.+) ${status}$`, 'gm'))].map(
        ([, key = '']) => [key, state] as const,
      ),
    ),
  )
}
