// Replaces a local volume's data with a backup that was unpacked into a staging volume. The swap renames
// Docker's data folders, so it is instant and needs no extra space. The old data goes straight to a third
// volume, so removing the staging volume can never lose it.
import { dirname } from 'node:path/posix'
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import { isHostPath } from '#shared/storage/hostPaths.ts'
import { parseRecord, text } from '#core/docker/fieldSchemas.ts'
import { inspectRawVolume } from '#core/docker/api/volumes.ts'
import type { Host } from '#core/hosts/host.ts'
import { runToEnd } from '#core/actions/steps.ts'
import { runContainer } from '#core/containers/runContainer.ts'
import type { RegistryAuthProvider } from '#core/images/credentials.ts'

/**
 * The `repair` script exits with this status if the `swap` script had not moved any data yet. In that case,
 * the volume that was meant to receive the old data is still empty.
 */
export const EXIT_SWAP_NOT_STARTED = 80

const START = 'cd "$1" || exit 1; staged=$2/_data target=$3/_data before=${4:+$4/_data}'

/**
 * Each script takes four arguments: Docker's volumes directory, the staging volume, the target volume, and the
 * volume that receives the old data (an empty string if the target is new).
 */
export const volumeScripts = {
  probe: [START, '[ -d "$staged" ] && [ -w "$staged/.." ]'].join('\n'),
  swap: [
    START,
    '[ -d "$staged" ] && [ -d "$target" ] || exit 1',
    // `rmdir` fails on a folder that is not empty, so existing data is never overwritten.
    'if [ -n "$before" ]; then rmdir "$before" && mv "$target" "$before"; else rmdir "$target"; fi || exit 1',
    'mv "$staged" "$target" && exit 0',
    '[ -e "$target" ] || [ -z "$before" ] || mv "$before" "$target"',
    'exit 1',
  ].join('\n'),
  /**
   * Finishes an interrupted swap. If the target volume's data folder is missing, the script moves the staged
   * data into its place. No task can be using the volume, because a task cannot start while that folder is
   * missing.
   */
  repair: [
    START,
    'if [ -d "$3" ] && [ ! -e "$target" ]; then mv "$staged" "$target" || exit 1; fi',
    '[ -n "$before" ] && [ -d "$4" ] && [ -d "$staged" ] || exit 0',
    `[ -e "$before" ] && ! rmdir "$before" || exit ${EXIT_SWAP_NOT_STARTED}`,
  ].join('\n'),
} as const

/** The date in the name of data that is set aside, as in `2026-12-23-030000`. */
export const createStamp = (): string =>
  new Date().toISOString().slice(0, 19).replace('T', '-').replaceAll(':', '')

export interface ScriptJob {
  readonly host: Host
  /** The image that runs the script. It must contain a shell. */
  readonly image: string
  readonly logins: RegistryAuthProvider
  /** The volume name used in error messages. */
  readonly volume: string
  /** The `UID:GID` to run as on a share that squashes root. Scripts see it as `$RUN_AS`. */
  readonly user?: string | undefined
}

export interface ScriptResult {
  readonly status: number
  /** The last lines of the script's output, if its exit status is not 0. */
  readonly output: string
}

const OS_ERROR_PATTERN = new RegExp(
  [
    'no space left on device',
    '(?:dis[ck] )?quota exceeded',
    'permission denied',
    'operation not (?:permitted|supported)',
    'read-only file system',
    '(?:input/output|i/o) error',
    'stale (?:nfs )?file handle',
    '(?:device or )?resource busy',
    'no such (?:file or directory|container|device)',
    'file (?:exists|too large|name too long)',
    '(?:is|not) a directory',
    'directory not empty',
    'invalid (?:argument|tar header)',
    'unexpected eof',
    'connection (?:refused|timed out)',
    'no route to host',
    'host is down',
  ].join('|'),
  'gi',
)

/** Extracts only OS error messages, such as `Permission denied`, because the full output contains user file names. */
export function describeFileFailure({ status, output }: ScriptResult): string {
  return [...new Set(output.match(OS_ERROR_PATTERN))].join('; ') || `status ${status}`
}

/** @param Source a volume name or a host path */
export const scriptMount = (Source: string, Target: string, ReadOnly = false) => ({
  ...(isHostPath(Source) ? { Type: 'bind' } : { Type: 'volume', VolumeOptions: { NoCopy: true } }),
  Source,
  Target,
  ReadOnly,
})

export const scriptContainer = ({ image, user, volume, logins }: ScriptJob, mounts: readonly object[]) => ({
  image,
  mounts,
  logins,
  about: `volume ${volume}`,
  config: { User: user ?? '0', Env: [`RUN_AS=${user ?? ''}`, 'LC_ALL=C'], WorkingDir: '/', Cmd: [] },
  // The script must see the files exactly as the Docker daemon does, even if user namespace remapping or
  // SELinux is enabled.
  hostConfig: { UsernsMode: 'host', SecurityOpt: ['label=disable'] },
})

/**
 * Runs a script in a container without a network, by default as root.
 * @throws AppError `image.unresolved` if the image cannot be pulled, or any Docker API error
 */
export async function runScript(
  job: ScriptJob,
  [script, ...args]: readonly [script: string, ...args: string[]],
  mounts: readonly object[],
  signal: AbortSignal,
): Promise<ScriptResult> {
  const options = scriptContainer(job, mounts)
  const config = { ...options.config, Entrypoint: ['sh', '-c', script, 'restore', ...args] }
  return runToEnd(runContainer(job.host, { ...options, config, purpose: 'script', description: '' }, signal))
}

export interface SwapNames {
  readonly staging: string
  readonly target: string
  /** The volume that receives the target volume's current data. Null if the target volume is new. */
  readonly before: string | null
}

const volumeRecord = z.object({ Mountpoint: text })

/** The caller must first stop all containers that use the volumes. */
export async function runVolumeScript(
  job: ScriptJob,
  script: keyof typeof volumeScripts,
  { staging, target, before }: SwapNames,
  signal: AbortSignal,
): Promise<ScriptResult> {
  const subject = `volume ${staging}`
  const raw = await inspectRawVolume(await job.host.engine(signal), staging, signal)
  const { Mountpoint } = parseRecord(volumeRecord, raw, subject)
  if (!Mountpoint.endsWith(`/${staging}/_data`)) throw notSwappableError(target)
  const mount = { Type: 'bind', Source: dirname(dirname(Mountpoint)), Target: '/volumes' }
  return runScript(job, [volumeScripts[script], mount.Target, staging, target, before ?? ''], [mount], signal)
}

export const notSwappableError = (volume: string): AppError =>
  new AppError(
    'input.invalid',
    `${volume} uses a device or a plugin, so its data cannot be replaced in place.`,
    { field: 'into', hint: 'Restore into a new volume.' },
  )
