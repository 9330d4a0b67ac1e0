// Test-mounts a network share on one node using temporary containers. If the path is not found, checks whether
// a subfolder is missing or the path is exported only over NFS 3.
import { AppError } from '#shared/errors.ts'
import type { ShareFix } from '#shared/model/data/networkShare.ts'
import { mountOption, shareAddress, volumeKind } from '#shared/storage/shareOptions.ts'
import { shellQuote } from '#shared/text/shellQuote.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { runToEnd } from '#core/actions/steps.ts'
import type { Host } from '#core/hosts/host.ts'
import { runContainer } from '#core/containers/runContainer.ts'
import { parseMountFailure, type MountFailure } from '#core/state/health/mountFailure.ts'
import type { RegistryAuthProvider } from '#core/images/credentials.ts'
import { testLabel } from '../shareTest/testJob.ts'
import {
  NFS_DENIED_REMEDY,
  parseOwner,
  PRINT_OWNER,
  mountPoint,
  portScript,
  parsePortOutput,
} from '../shareTest/testScript.ts'

type Options = Readonly<Record<string, string>>

export interface ShareTarget {
  /** The volume's driver options, with the real password. */
  readonly options: Options
  /** Any image with a shell. */
  readonly image: string
  readonly logins: RegistryAuthProvider
}

/** Runs a script with the share mounted. If `options` is null, mounts nothing and uses the host network. */
export type RunScript = (
  options: Options | null,
  script: string,
  user?: string,
) => Promise<{ readonly status: number; readonly output: string } | MountFailure>

interface NotWritable {
  readonly kind: 'not-writable'
  readonly parent: string
  readonly folder: string
  readonly reason: string
}

const CONTAINER_TIMEOUT_MS = 90_000
const MAX_MISSING_LEVELS = 4
const PORTMAPPER_PORT = 111

/**
 * Checks that the node can mount the share, and leaves nothing behind on the node. A failed mount throws
 * AppError `volume.mountFailed`. If a `ShareFix` is known, it is in the error's `details.fix`.
 * @returns `created: true` if the check created a missing folder on the share
 */
export async function checkShareMount(
  host: Host,
  target: ShareTarget & { readonly createFolder: boolean },
  signal: AbortSignal,
  run: RunScript = containerRunner(host, target, signal),
): Promise<{ readonly created: boolean }> {
  const { options, createFolder } = target
  const kind = volumeKind('local', options)
  if ((kind !== 'nfs' && kind !== 'cifs') || host.simulated !== undefined) return { created: false }
  const address = shareAddress(options) ?? ''
  const mountError = (cause: string, extras = {}): AppError =>
    new AppError('volume.mountFailed', `${address} cannot be mounted: ${cause}.`, extras)
  const port = portOf(options)
  // Check the port first, because mounting from an unresponsive server blocks for minutes.
  if (usesTcp(options) && (await isUnresponsive(run, options, port)))
    throw mountError(`${serverOf(options)} is not responding on port ${port}`)
  const mounted = await run(options, 'true')
  if ('status' in mounted) return { created: false }
  if (kind === 'nfs' && mounted.outcome === 'denied')
    throw mountError(mounted.cause, { hint: `${NFS_DENIED_REMEDY}.` })
  const fix = mounted.outcome === 'no-such-export' ? await findShareFix(run, options) : null
  if (fix === null) throw mountError(mounted.cause)
  if (fix.kind === 'not-writable')
    throw mountError(
      `the folder “${fix.folder}” does not exist in ${fix.parent}, and cannot be created (${fix.reason})`,
      {
        hint: 'Check the path. If it is right, create the folder on the server, or export the share with write access.',
      },
    )
  if (fix.kind === 'use-nfs3' || !createFolder) {
    const hint = fix.kind === 'use-nfs3' ? 'Choose NFS version 3.' : 'Create the folder, then try again.'
    throw mountError(describeShareFix(fix), { hint, details: { fix } })
  }
  const created = await runAsRootOrOwner(
    run,
    parentOptions(options, fix.folder),
    createFolderScript(fix.folder),
  )
  if (!('status' in created)) throw mountError(created.cause)
  if (created.status !== 0)
    throw mountError(`the folder ${fix.folder} could not be created (${created.output})`, {
      hint: 'Create the folder on the server. For NFS, you can instead export the share with no_root_squash.',
    })
  const remountResult = await run(options, 'true')
  if (!('status' in remountResult)) throw mountError(remountResult.cause)
  return { created: true }
}

const EXIT_SQUASHED = 20
const EXIT_DENIED = 21
const EXIT_READ_ONLY = 22
/** Write access is required only in an empty folder, because a service may only read, or write in subfolders. */
const ACCESS_SCRIPT = [
  `f=${mountPoint}/.swarmdeck-test-$(hostname)`,
  `if error=$(touch "$f" 2>&1); then chown 1 "$f" && chown 2 "$f"; s=$?; rm -f "$f"; [ $s = 0 ] && exit 0; exit ${EXIT_SQUASHED}; fi`,
  `cd ${mountPoint} || exit ${EXIT_DENIED}`,
  `case $error in *Read-only*) exit ${EXIT_READ_ONLY} ;; *denied*) [ -n "$(ls -A 2>&1 | head -n 1)" ] || exit ${EXIT_DENIED} ;; esac`,
  `exit ${EXIT_SQUASHED}`,
].join('\n')

/**
 * Finds out who can use an NFS share. Call `checkShareMount` first, because this waits for a dead server.
 * - `root`: root can change file owners, so Docker can copy an image's files into the share.
 * - `squashed`: mounts need `nocopy`. Otherwise, Docker rejects tasks while the folder is empty or private.
 * - `read-only`: the export is read-only, but the options do not have `ro`. Mounts also need `nocopy`.
 * - `denied`: neither root nor the folder's owner can use the share.
 */
export async function checkShareAccess(
  run: RunScript,
  options: Options,
): Promise<'root' | 'squashed' | 'read-only' | 'denied'> {
  const result = await runAsRootOrOwner(run, options, ACCESS_SCRIPT, EXIT_DENIED)
  if (!('status' in result))
    throw new AppError('volume.mountFailed', `${shareAddress(options)} cannot be mounted: ${result.cause}.`)
  if (result.status === EXIT_READ_ONLY && !options['o']?.split(',').includes('ro')) return 'read-only'
  return result.status === 0 ? 'root' : result.status === EXIT_DENIED ? 'denied' : 'squashed'
}

/**
 * With root_squash, only its owner can use a private folder, so a failed script runs again as that user.
 * @param retryStatus if set, other exit codes are final
 */
async function runAsRootOrOwner(
  run: RunScript,
  options: Options,
  script: string,
  retryStatus?: number,
): ReturnType<RunScript> {
  const result = await run(options, `(\n${script}\n); s=$?; ${PRINT_OWNER}; exit $s`)
  if (!('status' in result) || result.status === 0) return result
  const owner = parseOwner(result.output)
  if (owner !== null && result.status === (retryStatus ?? result.status)) return run(options, script, owner)
  return { ...result, output: result.output.replace(/(?:; )?share owner .*/, '') }
}

/**
 * Suggests a fix for a share path that was not found: create the folder, or use NFS 3. Returns null if
 * neither would help, unless the folder is known to be missing. Does not change the share.
 */
export async function findShareFix(run: RunScript, options: Options): Promise<ShareFix | NotWritable | null> {
  const isNfs = volumeKind('local', options) === 'nfs'
  const isNfs4 =
    isNfs && !/^[23]/.test(mountOption(options, 'nfsvers') ?? mountOption(options, 'vers') ?? '4')
  const triesNfs3 = isNfs4 && !(await isUnresponsive(run, options, PORTMAPPER_PORT))
  const segments = (options['device'] ?? '')
    .split('/')
    .filter(Boolean)
    .slice(isNfs ? 1 : 2)
  if (segments.some((segment) => segment === '.' || segment === '..')) return null
  for (
    let missingLevels = 0;
    missingLevels <= Math.min(segments.length, MAX_MISSING_LEVELS);
    missingLevels += 1
  ) {
    const folder = segments.slice(segments.length - missingLevels).join('/')
    const parent = parentOptions(options, folder)
    const found = missingLevels === 0 ? null : await runAsRootOrOwner(run, parent, isMissingScript(folder))
    if (found !== null && 'status' in found) {
      const missing = { parent: shareAddress(parent) ?? '', folder }
      if (found.status === 0) return { kind: 'create-folder', ...missing }
      const reason = found.output.split(': ').at(-1)?.trim() ?? ''
      return found.status === EXIT_DENIED ? { kind: 'not-writable', ...missing, reason } : null
    }
    if (triesNfs3 && 'status' in (await run(asNfs3(parent), 'true'))) return { kind: 'use-nfs3' }
  }
  return null
}

/** Returns a lowercase clause for use inside a sentence. */
export const describeShareFix = (fix: ShareFix): string =>
  fix.kind === 'create-folder'
    ? `the folder “${fix.folder}” does not exist in ${fix.parent}`
    : 'the server exports this path for NFS version 3 only; in version 4, paths are relative to the server’s root export (fsid=0)'

/**
 * The script succeeds if the folder is missing and can be created. A successful mount does not prove write
 * access, because NFS 4 also lets clients mount an export's read-only parents. The script therefore tries to
 * create a temporary folder.
 */
const isMissingScript = (folder: string): string =>
  `cd ${mountPoint} && [ ! -e ${shellQuote(`./${folder}`)} ] && p=.swarmdeck-test-$(hostname) && { mkdir "$p" || exit ${EXIT_DENIED}; } && rmdir "$p"`

/**
 * The new folder gets the permissions of its parent, so that the same users can write to it. A CIFS share
 * may ignore or reject the permission change.
 */
const createFolderScript = (folder: string): string => {
  const path = shellQuote(`./${folder}`)
  return `cd ${mountPoint} && { [ -d ${path} ] || { mkdir -p ${path} && { chmod "$(stat -c %a .)" ${path} || true; }; }; }`
}

/** Removes the last folder of the share's path, unless it has files. */
export async function removeEmptyFolder(run: RunScript, options: Options): Promise<void> {
  const folder = options['device']?.split('/').findLast(Boolean) ?? ''
  const script = `cd ${mountPoint} && rmdir ${shellQuote(`./${folder}`)}`
  await runAsRootOrOwner(run, parentOptions(options, folder), script)
}

function parentOptions(options: Options, folder: string): Options {
  let device = (options['device'] ?? '').replace(/\/+$/, '')
  for (const _ of folder.split('/').filter(Boolean)) device = device.replace(/\/+[^/]*$/, '')
  return { ...options, device: device.endsWith(':') ? `${device}/` : device }
}

function asNfs3(options: Options): Options {
  const otherOptions = (options['o'] ?? '')
    .split(',')
    .filter((option) => !/^(?:nfsvers|vers|minorversion)=/.test(option))
  return { ...options, type: 'nfs', o: [...otherOptions, 'nfsvers=3', 'nolock'].join(',') }
}

const serverOf = (options: Options): string =>
  mountOption(options, 'addr') ?? /^(?:\/\/)?([^/:]*)/.exec(options['device'] ?? '')?.[1] ?? ''

const portOf = (options: Options): number =>
  Number(mountOption(options, 'port')) || (volumeKind('local', options) === 'nfs' ? 2049 : 445)
const usesTcp = (options: Options): boolean => !/udp|rdma/.test(mountOption(options, 'proto') ?? '')

/** False if the port cannot be checked. */
export const isServerDown = async (run: RunScript, options: Options): Promise<boolean> =>
  usesTcp(options) && (await checkPort(run, options, portOf(options))).kind === 'closed'

async function checkPort(run: RunScript, options: Options, port: number) {
  // The script always exits with code 1, because `run` returns a container's output only if the container
  // fails.
  const result = await run(null, `(\n${portScript(serverOf(options), port)}\n); exit 1`)
  return parsePortOutput('output' in result ? result.output : '')
}

async function isUnresponsive(run: RunScript, options: Options, port: number): Promise<boolean> {
  const portResult = await checkPort(run, options, port)
  return portResult.kind === 'closed' && portResult.outcome === 'silent'
}

/** Runs scripts in a temporary container. The share is an anonymous volume, so it is removed with the container. */
export const containerRunner =
  (host: Host, { image, logins }: Omit<ShareTarget, 'options'>, signal: AbortSignal): RunScript =>
  async (options, script, user = '0') => {
    const labels = { [testLabel]: 'target' }
    const volume = { NoCopy: true, Labels: labels, DriverConfig: { Name: 'local', Options: options } }
    const config = { User: user, Entrypoint: [], Cmd: ['sh', '-c', script] }
    const hostConfig = {
      NetworkMode: options === null ? 'host' : 'none',
      Mounts: options === null ? [] : [{ Type: 'volume', Target: mountPoint, VolumeOptions: volume }],
    }
    const job = {
      image,
      config,
      hostConfig,
      labels,
      logins,
      about: 'the share check',
      description: 'Checking',
    }
    const deadline = withTimeout(signal, CONTAINER_TIMEOUT_MS)
    try {
      return await runToEnd(runContainer(host, { ...job, purpose: 'check' }, deadline))
    } catch (error) {
      signal.throwIfAborted()
      if (deadline.aborted)
        throw new AppError('timeout', `The share did not mount within ${CONTAINER_TIMEOUT_MS / 1000} s.`, {
          hint: 'Check the file server and the firewall between it and the node.',
        })
      const failure = error instanceof AppError ? parseMountFailure(error.message) : null
      if (failure === null) throw error
      return failure
    }
  }
