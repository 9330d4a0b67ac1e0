// The two shell scripts that test a network share, and the parsers for their output. The first script checks
// the server's port. The second writes a file to the share and reads it back.
import { assertNever } from '#shared/errors.ts'
import { mountOption, shareOptions } from '#shared/storage/shareOptions.ts'
import type { MountOutcome, Share } from '#shared/model/data/networkShare.ts'
import { shellQuote } from '#shared/text/shellQuote.ts'
import { capitalize } from '#shared/text/strings.ts'

/** Where the share is mounted in the container. */
export const mountPoint = '/swarmdeck-share'
const CONNECT_TIMEOUT_SECONDS = 5
export const TEST_FILE_BYTES = 16 * 1024 * 1024

/** The TCP port to check before mounting. Null for UDP, which cannot be checked. */
export function portOf(share: Share): number | null {
  const options = shareOptions(share)
  if (/udp/.test(mountOption(options, 'proto') ?? '')) return null
  const customPort = Number(mountOption(options, 'port') ?? '')
  if (Number.isInteger(customPort) && customPort > 0) return customPort
  return share.kind === 'nfs' ? 2049 : 445
}

/**
 * Prints `port open` or the error from nc. The script runs in the node's host network, because that is the
 * network from which Docker connects to a share.
 */
export const portScript = (server: string, port: number): string =>
  [
    'command -v nc >/dev/null || { echo "port unknown no nc"; exit 0; }',
    // `-e sleep 0` closes the connection without sending anything.
    `said=$(nc -w ${CONNECT_TIMEOUT_SECONDS} ${shellQuote(server)} ${port} -e sleep 0 2>&1 </dev/null) && { echo "port open"; exit 0; }`,
    'echo "port said $said"',
  ].join('\n')

export type PortResult =
  | { readonly kind: 'open' | 'unknown' }
  | { readonly kind: 'closed'; readonly outcome: MountOutcome; readonly message: string }

export function parsePortOutput(output: string): PortResult {
  const message = /^port said (.*)$/m.exec(output)?.[1]?.trim()
  if (message === undefined) return { kind: /^port open/m.test(output) ? 'open' : 'unknown' }
  if (/timed out/i.test(message)) return { kind: 'closed', outcome: 'silent', message }
  if (/no route|unreachable/i.test(message)) return { kind: 'closed', outcome: 'unreachable', message }
  if (/bad address|not known|resolve/i.test(message))
    return { kind: 'closed', outcome: 'no-such-server', message }
  if (/refused/i.test(message)) return { kind: 'closed', outcome: 'refused', message }
  return { kind: 'unknown' }
}

export const ACCESS_REMEDY =
  'Export the share with no_root_squash, or give the folder to the service’s user (with all_squash, to the export’s anonuid)'

/** NFS 4 looks up the path as root, so root_squash also denies a mount below a private folder. */
export const NFS_DENIED_REMEDY =
  'Check the export’s list of clients. If a parent folder is private, run chmod o+x on it, or export it with no_root_squash'

export const PRINT_OWNER = `stat -c 'share owner %u:%g' ${mountPoint}`
/** Returns `uid:gid`, or null if root owns the folder. */
export const parseOwner = (output: string): string | null =>
  /share owner (?!0:0\b)(\d+:\d+)/.exec(output)?.[1] ?? null

/** Exit codes identify the outcome even if the script's output cannot be read. */
const exitCodes = {
  readOnly: 10,
  denied: 11,
  noSpace: 12,
  notWritable: 13,
  damaged: 14,
  unreadable: 15,
} as const

/**
 * The script writes a temporary file, reads it back, measures the write speed and removes the file. On a
 * read-only share, it only lists the folder.
 */
export function shareScript(share: Share): string {
  const list = `${PRINT_OWNER}; said=$(ls ${mountPoint} 2>&1 >/dev/null) || { echo "share said $said"; exit ${exitCodes.unreadable}; }`
  if (share.readOnly) return [list, 'echo "share read"'].join('\n')
  return [
    list,
    `f=${mountPoint}/.swarmdeck-test-$(hostname)-$$`,
    'trap \'rm -f "$f" "$f.1"\' EXIT',
    'w="written by $(hostname) $$"',
    // Use fsync, because NFS reports a full share only when the data is flushed.
    'if ! said=$(echo "$w" | dd of="$f" conv=fsync 2>&1); then',
    '  echo "share said $(echo "$said" | grep -v "records [io]")"',
    '  case $said in',
    `    *[Rr]ead-only*) exit ${exitCodes.readOnly} ;;`,
    `    *[Pp]ermission*|*"not permitted"*) exit ${exitCodes.denied} ;;`,
    `    *[Ss]pace*|*[Qq]uota*) exit ${exitCodes.noSpace} ;;`,
    `    *) exit ${exitCodes.notWritable} ;;`,
    '  esac',
    'fi',
    `[ "$(cat "$f")" = "$w" ] || { echo "share said the data read back differs from the data written"; exit ${exitCodes.damaged}; }`,
    // Test chown to detect root_squash. Docker needs chown to copy an image's files into an empty volume.
    ...(share.kind === 'nfs' ? ['chown 1 "$f" 2>/dev/null || echo "share squashed"'] : []),
    // Some versions of dd do not report a duration, so also measure the time with /proc/uptime.
    'read t0 x </proc/uptime',
    'for i in 1 2 3 4 5; do dd if=/dev/zero of="$f.1" bs=512 count=1 conv=fsync 2>&1 | sed -n "s/^/share small /p"; done',
    'read t1 x </proc/uptime; echo "share clock small $t0 $t1"',
    `dd if=/dev/zero of="$f" bs=1048576 count=${TEST_FILE_BYTES / 1048576} conv=fsync 2>&1 | sed -n "s/^/share large /p"`,
    'read t2 x </proc/uptime; echo "share clock large $t1 $t2"',
    'echo "share written"',
  ].join('\n')
}

export interface ShareResult {
  readonly outcome: MountOutcome
  /** The operating system's error message. */
  readonly message: string | null
  readonly writeBytesPerSecond: number | null
  readonly latencyMs: number | null
  readonly rootSquash?: boolean
}

/** @param exitCode null if the task succeeded */
export function parseShareOutput(output: string, exitCode: number | null): ShareResult {
  // A nearly full share can pass the first write and then run out of space during the speed test. The exit
  // code does not show this, so look for the error in dd's output.
  const full = /^share (?:small|large) (.*(?:No space left|quota exceeded).*)$/im.exec(output)?.[1]?.trim()
  if (full !== undefined)
    return { outcome: 'no-space', message: full, writeBytesPerSecond: null, latencyMs: null }
  const message = /^share said (.*)$/m.exec(output)?.[1]?.trim() ?? null
  // Parses dd output such as `16777216 bytes (16.0MB) copied, 0.012 seconds` or `… copied, 0.0123 s, 1.3 GB/s`.
  const seconds = (which: string): number[] =>
    [...output.matchAll(new RegExp(`^share ${which} .*copied, ([0-9.]+(?:e-?[0-9]+)?) s`, 'gm'))].flatMap(
      ([, value]) => (Number(value) > 0 ? [Number(value)] : []),
    )
  const small = seconds('small').sort((a, b) => a - b)
  const clock = (which: string): number | undefined => {
    const [, from, to] = new RegExp(`^share clock ${which} ([0-9.]+) ([0-9.]+)`, 'm').exec(output) ?? []
    return from === undefined ? undefined : Math.max(Number(to) - Number(from), 0.01)
  }
  const large = seconds('large')[0] ?? clock('large')
  const smallTotal = clock('small')
  const median =
    small[Math.trunc(small.length / 2)] ?? (smallTotal === undefined ? undefined : smallTotal / 5)
  return {
    outcome: outcomeOf(exitCode ?? 0),
    message,
    writeBytesPerSecond: large === undefined ? null : Math.round(TEST_FILE_BYTES / large),
    latencyMs: median === undefined ? null : Math.round(median * 10_000) / 10,
    ...(/^share squashed/m.test(output) ? { rootSquash: true } : {}),
  }
}

function outcomeOf(exitCode: number): MountOutcome {
  switch (exitCode) {
    case 0:
      return 'ok'
    case exitCodes.readOnly:
      return 'read-only'
    case exitCodes.denied:
      return 'not-writable'
    case exitCodes.unreadable:
      return 'not-readable'
    case exitCodes.noSpace:
      return 'no-space'
    case exitCodes.damaged:
      return 'damaged'
    default:
      return 'not-writable'
  }
}

/**
 * Describes the outcome in one sentence, without the final period.
 * @param owner set if root was denied, and the test ran again as the folder's owner
 */
export function describeOutcome(
  outcome: MountOutcome,
  share: Share,
  cause: string,
  owner: string | null = null,
): string {
  const address = share.kind === 'nfs' ? `${share.server}:${share.path}` : `//${share.server}/${share.share}`
  switch (outcome) {
    case 'ok':
      if (owner !== null)
        return `Mounted; passed as the folder’s owner (${owner}). Services must use the share as that user`
      return share.readOnly
        ? 'Mounted; read test passed as root'
        : 'Mounted; write and read tests passed as root'
    case 'read-only':
      return 'Mounted and readable, but not writable because the export is read-only'
    case 'not-writable':
      return share.kind === 'cifs'
        ? 'Mounted and readable, but writing was denied. Either the share is read-only, or this user has no write access'
        : `Mounted, but writing was denied. ${ACCESS_REMEDY}`
    case 'not-readable':
      return share.kind === 'cifs'
        ? 'Mounted, but reading was denied: this user has no read access'
        : `Mounted, but reading was denied. ${ACCESS_REMEDY}`
    case 'no-space':
      return `${address} is full`
    case 'damaged':
      return 'The data read back differs from the data written, so the share is not reliable'
    case 'silent':
      return `${share.server} is not responding on port ${portOf(share) ?? '?'}: it is down or blocked by a firewall`
    case 'no-image':
      return 'This node could not pull the test image'
    case 'not-tried':
      return 'The test did not run on this node'
    case 'denied':
      return `${capitalize(cause)}${share.kind === 'nfs' ? `. ${NFS_DENIED_REMEDY}` : ''}`
    case 'no-such-export':
    case 'no-such-server':
    case 'refused':
    case 'unreachable':
    case 'wrong-version':
    case 'wrong-options':
    case 'no-client':
    case 'failed':
      return cause === '' ? 'The test failed' : cause.charAt(0).toUpperCase() + cause.slice(1)
    default:
      return assertNever(outcome)
  }
}
