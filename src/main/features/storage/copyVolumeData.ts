// Copies one volume into another on the same node, using a temporary container.
import { randomUUID } from 'node:crypto'
import { AppError } from '../../../shared/errors.ts'
import type { Host } from '../../core/hosts/host.ts'
import { runContainer } from '../../core/containers/runContainer.ts'
import { parseMountFailure, withoutMountPasswords } from '../../core/state/health/mountFailure.ts'
import type { RegistryAuthProvider } from '../../core/images/credentials.ts'
import type { StepProgress } from '../../core/actions/steps.ts'
import { copyCommand, toCopyError, type CopyMode } from './copyScript.ts'
import type { VolumeSpec } from './volumeApi.ts'

/**
 * The label on the temporary containers that copy volumes. It identifies containers left over from a crash.
 */
export const copyLabel = 'swarmdeck.volume-copy'

/**
 * Copies the data in a temporary container, which is always removed afterward. Reconnects if the connection
 * drops. Throws AppError `input.invalid` if data would be overwritten, or `host.commandFailed`
 * if the copy fails.
 */
export async function* copyVolumeData(
  host: Host,
  request: {
    readonly from: string
    readonly to: VolumeSpec
    readonly mode: CopyMode
    readonly image: string
    readonly logins: RegistryAuthProvider
  },
  signal: AbortSignal,
): AsyncGenerator<StepProgress, void> {
  const { from, image, mode } = request
  const { name: to, driver, options } = request.to
  const subject = `the copy of ${from}`
  const mount = (Source: string, Target: string, ReadOnly: boolean): object => ({
    Type: 'volume',
    Source,
    Target,
    ReadOnly,
    VolumeOptions: { NoCopy: true },
  })
  // A dry run uses an anonymous target volume. Docker removes that volume together with the container, so
  // nothing is left on the node.
  const anonymousMount = {
    Type: 'volume',
    Target: '/to',
    VolumeOptions: { NoCopy: true, DriverConfig: { Name: driver, Options: options } },
  }
  const body = {
    Image: image,
    User: '0',
    Cmd: copyCommand('/from', '/to', `.swarmdeck-copy-${randomUUID()}`, mode),
    Entrypoint: [],
    Tty: true,
    Labels: { [copyLabel]: from },
    HostConfig: {
      NetworkMode: 'none',
      LogConfig: { Type: 'json-file' },
      Mounts: [mount(from, '/from', true), mode === 'check' ? anonymousMount : mount(to, '/to', false)],
    },
  }
  const job = { about: subject, description: `Copying ${from} to ${to}`, logins: request.logins }
  try {
    const { status, output } = yield* runContainer(host, body, job, signal)
    if (status !== 0) throw toCopyError(status, output, { from, to })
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
