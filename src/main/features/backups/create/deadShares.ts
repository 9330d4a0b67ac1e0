// Fails the backup of data whose share does not respond. On a hard mount, a read would wait until the server returns.
import { AppError } from '#shared/errors.ts'
import type { NodeVolume } from '#shared/model/data/volume.ts'
import { isNetworkFileSystem } from '#shared/storage/classifyMount.ts'
import { pause } from '#shared/util/pause.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { execInContainer } from '#core/docker/containerExec.ts'
import type { Host } from '#core/hosts/host.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { checkShareMounts, SHARE_CHECK_TIMEOUT_MS, type NodeShare } from '#core/state/health/shareMounts.ts'
import { runScript, type VolumeShell } from '../../storage/index.ts'
import type { TransferProgress } from '../transferProgress.ts'

/** Long enough for a NAS to spin up its disks. */
export const SHARE_TIMEOUT_MS = 30_000
const CHECK_INTERVAL_MS = 10_000

/**
 * @param subject for example, `data on node1`
 * @param reason omit it after a timeout
 */
export const deadShareError = (subject: string, reason?: string): AppError =>
  new AppError(
    'volume.mountFailed',
    `The share of ${subject} cannot be read: ${reason ?? `it did not respond within ${SHARE_TIMEOUT_MS / 1000} s`}.`,
    {
      hint: 'Check the file server and its exports, then back up again.',
      details: { isHung: reason === undefined },
    },
  )

export const isShareHung = (error: unknown): boolean =>
  error instanceof AppError && error.details?.['isHung'] === true

/**
 * Fails at once if the share has a known problem, and still has it. A helper container would hang, or make Docker keep
 * a stale mount.
 */
export async function assertNoShareProblem(
  host: Host,
  { volume, on }: { readonly volume: string; readonly on: Pick<NodeVolume, 'nodeId' | 'hostname'> },
  { shares = [] }: Pick<ClusterState, 'shares'>,
  signal: AbortSignal,
): Promise<void> {
  const isBroken = ({ volumes, problem }: NodeShare): boolean => problem !== null && volumes.includes(volume)
  if (!shares.some((share) => share.nodeId === on.nodeId && isBroken(share))) return
  const current = await checkShareMounts(host, withTimeout(signal, SHARE_CHECK_TIMEOUT_MS)).catch(() => [])
  const broken = current.find(isBroken)
  if (broken !== undefined)
    throw deadShareError(`${volume} on ${on.hostname}`, `${broken.problem} (${broken.address})`)
}

/** If someone unmounts a volume's share on the node, Docker gives new containers the empty folder below it. */
export async function assertShareMounted(shell: VolumeShell, signal: AbortSignal): Promise<void> {
  const text = `awk '$2 == "/volume" { print "type", $3 }' /proc/mounts`
  const type = /type (\S+)\n$/.exec(await runScript(shell, { name: 'type', text }, signal))?.[1]
  if (type !== undefined && !isNetworkFileSystem(type))
    throw new AppError('volume.mountFailed', `The share of ${shell.label} was unmounted outside Docker.`, {
      hint: 'Restart Docker on the node, then back up again.',
    })
}

/**
 * Prints `dead` if a share at, above or below the path in `$1` does not respond. `stat -f` always contacts the server,
 * and may be impossible to kill. The node measures the time, so that a slow connection does not count.
 */
export const probeScript = (seconds = SHARE_TIMEOUT_MS / 1000, mounts = '/proc/mounts'): string =>
  `while read -r _ point type _; do
  case $type in nfs*|cifs|smb*|ceph|fuse.*) point=$(printf %b "$point") ;; *) continue ;; esac
  case $point/ in "$1"/*) ;; *) case $1 in "$point"/*) ;; *) continue ;; esac ;; esac
  ({ stat -f "$point"; echo; } </dev/null 2>&1 &) | timeout ${seconds} head -n 1 >/dev/null
  case $? in 124|143) echo dead; break ;; esac
done <${mounts}`

interface Watch {
  readonly host: Host
  /** A running container that has the data at `path`. */
  readonly container: string
  readonly path: string
  readonly subject: string
  readonly progress: Pick<TransferProgress, 'bytes'>
}

/** Checks the shares whenever no data flows, and aborts `work` if one of them does not respond. */
export async function whileSharesRespond<T>(
  { host, container, path, subject, progress }: Watch,
  signal: AbortSignal,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const [dead, finished] = [new AbortController(), new AbortController()]
  const isDead = async (): Promise<boolean> => {
    const command = ['sh', '-c', probeScript(), 'probe', path]
    const options = { signal: finished.signal }
    const { stdout } = await execInContainer(await host.engine(finished.signal), container, command, options)
    return stdout.toString() === 'dead\n'
  }
  const watch = async (): Promise<void> => {
    while (!dead.signal.aborted) {
      const { bytes } = progress
      await pause(CHECK_INTERVAL_MS, finished.signal)
      if (finished.signal.aborted) return
      if (bytes === progress.bytes && (await isDead().catch(() => false))) dead.abort()
    }
  }
  void watch()
  try {
    return await work(AbortSignal.any([signal, dead.signal]))
  } catch (error) {
    // A service that stays paused or stopped is more urgent.
    const isUrgent =
      error instanceof AppError && (error.code === 'operation.failed' || error.details?.['isStillPaused'])
    throw dead.signal.aborted && !signal.aborted && !isUrgent ? deadShareError(subject) : error
  } finally {
    finished.abort()
  }
}
