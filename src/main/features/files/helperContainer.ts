// A temporary container that mounts a volume or host path. It exits unless Swarmdeck renews its lease, and Docker
// then removes it.
import { AppError } from '#shared/errors.ts'
import { abortAfter, withTimeout } from '#shared/util/withTimeout.ts'
import {
  FILE_HELPER_LABEL,
  removeFileHelper,
  removePassiveFileHelpers,
} from '#core/containers/fileHelpers.ts'
import { controlContainer } from '#core/docker/api/containers.ts'
import { execInContainer } from '#core/docker/containerExec.ts'
import type { Engine } from '#core/docker/engine.ts'
import { toAppError } from '#core/docker/toAppError.ts'
import type { Host } from '#core/hosts/host.ts'
import type { RegistryAuthProvider } from '#core/images/credentials.ts'
import { parseMountFailure, withoutMountPasswords } from '#core/state/health/mountFailure.ts'
import { createHelper } from '#core/containers/startHelper.ts'
import { assertNotCopying, assertNotRestoring, LOCK_SCRIPT } from '../storage/index.ts'
import type { DataSource } from './dataSource.ts'
import { notRespondingError } from './runFileScript.ts'

export const HELPER_ROOT = '/swarmdeck-files'
const RENEWAL_FILE = '/dev/shm/renewed'
const RENEW_INTERVAL_MS = 15_000
const EXPIRY_SECONDS = 60
const START_TIMEOUT_MS = 45_000
const REQUEST_TIMEOUT_MS = 20_000
const NEVER_STARTED_AFTER_MS = 10 * 60_000
/** The signal lets an interrupted save delete its temporary file. */
const MAIN_SCRIPT = `${LOCK_SCRIPT}; [ $$ = 1 ] && kill -TERM -1 && sleep 2`

export type AccessMode = 'read' | 'write'

export interface HelperContainer {
  readonly id: string
  readonly source: DataSource
  /** Keeps the container until the returned function is called. The last call removes it, and never throws. */
  hold(): () => Promise<void>
}

interface HelperOptions {
  readonly host: Host
  readonly node: string
  readonly source: DataSource
  readonly mode: AccessMode
  readonly logins: RegistryAuthProvider
}

const toOptions = ({ mount, fileName }: DataSource, mode: AccessMode) =>
  ({
    purpose: 'files',
    needs: 'command',
    afterCrash: 'letFinish',
    labels: { [FILE_HELPER_LABEL]: mode },
    config: {
      User: '0',
      Entrypoint: ['sh', '-c', MAIN_SCRIPT, 'swarmdeck-files', RENEWAL_FILE, String(EXPIRY_SECONDS)],
      StopSignal: 'SIGKILL',
    },
    hostConfig: {
      AutoRemove: true,
      Init: false,
      LogConfig: { Type: 'none' },
      ReadonlyRootfs: true,
      CapDrop: ['ALL'],
      CapAdd: ['DAC_OVERRIDE', ...(mode === 'write' ? ['CHOWN', 'FOWNER', 'FSETID', 'KILL'] : [])],
      // With SELinux, the files would otherwise be unreadable or have to be relabeled.
      SecurityOpt: ['no-new-privileges', 'label=disable'],
      ...(mount.Type === 'bind' && { UsernsMode: 'host' }),
      Mounts: [{ ...mount, Target: fileName ? `${HELPER_ROOT}/${fileName}` : HELPER_ROOT }],
    },
  }) as const

/** The caller must call `hold`. */
export async function startHelperContainer(
  { host, node, source, mode, logins }: HelperOptions,
  signal: AbortSignal,
): Promise<HelperContainer> {
  const about = `the files of ${source.name} on ${node}`
  const engine = await host.engine(signal)
  const tryRequest = async (send: (engine: Engine, limit: AbortSignal) => Promise<unknown>) => {
    const limit = abortAfter(REQUEST_TIMEOUT_MS)
    await host
      .engine(limit)
      .then((current) => send(current, limit))
      .catch(() => {})
  }
  // AutoRemove does not apply if Swarmdeck crashed between creating and starting a container.
  void tryRequest((current, limit) =>
    removePassiveFileHelpers(current, { status: ['created'] }, limit, Date.now() - NEVER_STARTED_AFTER_MS),
  )
  const { id } = await createHelper(engine, { ...toOptions(source, mode), about, logins }, signal).catch(
    (error: unknown) => Promise.reject(explainFailure(error, about)),
  )
  const remove = () => tryRequest((current, limit) => removeFileHelper(current, id, limit))
  const deadline = withTimeout(signal, START_TIMEOUT_MS)
  try {
    await controlContainer(engine, id, 'start', deadline, { about })
    // Check after the start, so that a restore or move that starts at the same moment sees this container.
    for (const data of new Set(mode === 'write' ? [source.name, ...source.aliases] : []))
      await Promise.all([assertNotRestoring(engine, data, signal), assertNotCopying(engine, data, signal)])
  } catch (error) {
    // The removal blocks for as long as Docker waits for a file server.
    void remove()
    if (deadline.aborted && !signal.aborted) throw notRespondingError({ name: source.name, node })
    throw explainFailure(error, about)
  }
  const renew = (current: Engine, limit: AbortSignal) =>
    execInContainer(current, id, ['sh', '-c', `: >${RENEWAL_FILE}`], { signal: limit })
  const timer = setInterval(() => void tryRequest(renew), RENEW_INTERVAL_MS).unref()
  const holders = new Set<unknown>()
  const hold = () => {
    const release = async (): Promise<void> => {
      if (!holders.delete(release) || holders.size > 0) return
      clearInterval(timer)
      await remove()
    }
    holders.add(release)
    return release
  }
  return { id, source, hold }
}

/** Drops the cause, because Docker's mount errors quote a share's password. */
function explainFailure(error: unknown, about: string): AppError {
  const { code, message, hint } = toAppError(error, about)
  const failure = parseMountFailure(message)
  if (failure !== null) return new AppError('volume.mountFailed', `Cannot open ${about}: ${failure.cause}.`)
  return new AppError(code, withoutMountPasswords(message), { hint })
}
