// Restores a backup into a new volume, an empty share or a host path as a single step of a larger operation.
import { AppError } from '#shared/errors.ts'
import { abortAfter, withTimeout } from '#shared/util/withTimeout.ts'
import type { StepTools } from '#core/actions/acceptedAction.ts'
import type { Outcome, StepProgress } from '#core/actions/steps.ts'
import type { BackupTools } from '../backupTools.ts'
import { VolumeRestore } from './volumeRestore.ts'
import type { RestorePlan } from './restorePlan.ts'
import {
  EXIT_SHARE_HAS_FILES,
  EXIT_SHARE_UNREADABLE,
  EXIT_SWAP_INCOMPLETE,
  SHARE_STAGING_PREFIX,
  describeFileFailure,
  isDenied,
} from '../../storage/index.ts'

const CLEANUP_TIMEOUT_MS = 60_000
/** Includes the time to pull an image. */
const SHARE_CHECK_TIMEOUT_MS = 10 * 60_000

interface RestoreDeps {
  readonly tools: BackupTools
  readonly steps: StepTools
  /** Called as soon as the volume holds the verified data. */
  readonly onRestored: () => void
}

/**
 * Throws if the target is a local volume that already exists. Skips the restore if the target is a network
 * share that contains files. A host path that is not shared is created, or its content is set aside. No container may
 * write to it. Temporary data is removed even if the restore fails or is stopped.
 */
export async function* restoreIntoNewVolume(
  target: Pick<RestorePlan, 'backup' | 'node' | 'volume' | 'server' | 'database' | 'share'> & {
    /** The path of a bind mount, or of the folder that `volume` binds. The caller creates such a volume. */
    readonly hostPath?: string | undefined
  },
  { tools, steps, onRestored }: RestoreDeps,
  signal: AbortSignal,
): AsyncGenerator<StepProgress, Outcome> {
  const unused = { users: [], uses: [], mounted: [], from: null, leftShare: null }
  const hostPath =
    target.hostPath === undefined
      ? undefined
      : { path: target.hostPath, keep: target.backup.hostPath?.excluded ?? [] }
  const restore = new VolumeRestore({ ...target, ...unused, hostPath, isInPlace: false }, [], tools)
  if (target.share !== null) {
    const { address } = target.share
    yield { detail: `Checking whether the share ${address} is empty` }
    const result = await restore.checkShareEmpty(withTimeout(signal, SHARE_CHECK_TIMEOUT_MS))
    if (result.status === EXIT_SHARE_HAS_FILES)
      return { state: 'skipped', detail: `${address} is not empty, so its backup was not loaded` }
    // This is not a failure: with root_squash on an NFS export, root can be denied access to a share that
    // works fine for the service's user.
    if (result.status === EXIT_SHARE_UNREADABLE && isDenied(result))
      return {
        state: 'skipped',
        detail: `The backup was not loaded because neither root nor the folder’s owner can read ${address}. Loading it needs no_root_squash`,
      }
    if (result.status === EXIT_SWAP_INCOMPLETE)
      throw new AppError('engine.conflict', `An interrupted restore left ${address} incomplete.`, {
        hint: `Move everything out of the share, including the folder whose name starts with “${SHARE_STAGING_PREFIX}”, then restore again.`,
      })
    if (result.status !== 0)
      throw new AppError('host.commandFailed', `${address} cannot be read: ${describeFileFailure(result)}.`, {
        hint: 'Check the file server, then restore again.',
      })
  }
  try {
    const outcome = yield* restore.loadStep().run(steps, signal)
    if (outcome.state !== 'done') return outcome
    onRestored()
    return hostPath === undefined
      ? outcome
      : { ...outcome, detail: `${outcome.detail}. ${restore.state.describe()}` }
  } finally {
    const cleanup = yield* restore.cleanUpStep().run(steps, abortAfter(CLEANUP_TIMEOUT_MS))
    if (cleanup.state === 'failed') yield { detail: cleanup.detail, log: [cleanup.detail] }
  }
}
