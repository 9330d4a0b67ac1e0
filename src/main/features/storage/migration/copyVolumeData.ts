// Copies one volume into another on the same node, using a temporary container.
import { randomUUID } from 'node:crypto'
import { AppError } from '#shared/errors.ts'
import { volumeKind } from '#shared/storage/shareOptions.ts'
import type { Host } from '#core/hosts/host.ts'
import { runContainer } from '#core/containers/runContainer.ts'
import { parseMountFailure, withoutMountPasswords } from '#core/state/health/mountFailure.ts'
import type { RegistryAuthProvider } from '#core/images/credentials.ts'
import type { StepProgress } from '#core/actions/steps.ts'
import { copyCommand, IS_TARGET_EMPTY, toCopyError, type CopyMode } from './copyScript.ts'
import { chooseCopyUser } from './copyUser.ts'
import { runScript, scriptMount } from '../replaceData/replaceVolumeContents.ts'
import { inFolder, isDenied, notWritableError, ROOT_USER } from '../replaceData/squashedShare.ts'
import type { VolumeSpec } from '../volumes/volumeApi.ts'
import { getVolumeLocation, type DriverConfig } from '../volumes/volumeLocation.ts'
import { shareOf } from '#shared/storage/shareLocation.ts'

/**
 * The label on the temporary containers that copy volumes. It identifies containers left over from a crash.
 */
export const copyLabel = 'swarmdeck.volume-copy'

/** A volume that binds a folder may be on an NFS mount. */
export const maySquash = ({ driver, options }: DriverConfig): boolean =>
  ['nfs', 'bind'].includes(volumeKind(driver, options))

/** Gives an empty target folder to a user, unless this is a dry run. Takes the folder, the user and the `CopyMode`. */
const LEND_TARGET = `to=$1; ${IS_TARGET_EMPTY} && { [ "$3" = check ] || chown "$2" "$to"; }`
const COPY_ROOT_ATTRIBUTES = 'chown "$(stat -c %u:%g "$1")" "$2" && chmod "$(stat -c %a "$1")" "$2"'

/**
 * Copies the data in a temporary container, which is always removed afterward. Reconnects if the connection
 * drops. Throws AppError `input.invalid` if data would be overwritten, or `host.commandFailed`
 * if the copy fails.
 */
export async function* copyVolumeData(
  host: Host,
  request: {
    readonly from: DriverConfig & { readonly name: string }
    readonly to: VolumeSpec
    readonly mode: CopyMode
    readonly image: string
    /** See `chooseCopyUser`. */
    readonly rootDatabase: string | undefined
    readonly logins: RegistryAuthProvider
  },
  signal: AbortSignal,
): AsyncGenerator<StepProgress, void> {
  const { image, mode, logins } = request
  const from = request.from.name
  const { name: to, driver, options } = request.to
  // A dry run uses an anonymous target volume. Docker removes that volume together with the container, so
  // nothing is left on the node.
  const anonymousMount = {
    Type: 'volume',
    Target: '/to',
    VolumeOptions: { NoCopy: true, DriverConfig: { Name: driver, Options: options } },
  }
  const source = scriptMount(from, '/from', true)
  const target = mode === 'check' ? anonymousMount : scriptMount(to, '/to')
  const job = { host, image, logins, volume: from }
  const inTarget = inFolder(job, target, signal)
  try {
    const chosen = await chooseCopyUser(
      { name: from, run: inFolder(job, source, signal), maySquash: maySquash(request.from) },
      { name: to, run: inTarget, maySquash: maySquash(request.to) },
      request.rootDatabase,
    )
    if (mode === 'check' && getVolumeLocation(request.to) === null) return
    const isLent =
      chosen?.isTargetSquashed === false &&
      (await inTarget(ROOT_USER, LEND_TARGET, chosen.user, mode)).status === 0
    if (mode === 'check' && isLent) return
    const config = {
      User: chosen?.user ?? '0',
      Env: [
        `RUN_AS=${chosen?.user ?? ''}`,
        `FROM_SHARE=${shareOf(request.from.driver, request.from.options) === null ? '' : 'yes'}`,
      ],
      Cmd: copyCommand('/from', '/to', `.swarmdeck-copy-${randomUUID()}`, mode),
      Entrypoint: [],
    }
    const texts = { about: `the copy of ${from}`, description: `Copying ${from} to ${to}` }
    const hostConfig = { Mounts: [source, target], ...(chosen && { UsernsMode: 'host' }) }
    const helper = { ...texts, image, config, hostConfig, labels: { [copyLabel]: from }, logins }
    let result = yield* runContainer(host, { ...helper, purpose: 'copy' }, signal)
    if (chosen !== null && mode === 'check' && result.status === 1 && isDenied(result))
      throw notWritableError(to, chosen.user)
    if (result.status === 0 && isLent)
      result = await runScript(job, [COPY_ROOT_ATTRIBUTES, '/from', '/to'], [source, target], signal)
    if (result.status !== 0) throw toCopyError(result.status, result.output, { from, to })
  } catch (error) {
    throw toMountError(error, from, to)
  }
}

function toMountError(error: unknown, from: string, to: string): unknown {
  if (!(error instanceof AppError)) return error
  const failure = parseMountFailure(error.message)
  if (failure === null) return error
  const volumeName = failure.volume ?? `${from} or ${to}`
  return new AppError('volume.mountFailed', `${volumeName} cannot be mounted: ${failure.cause}.`, {
    details: { said: withoutMountPasswords(error.message) },
    cause: error,
  })
}
