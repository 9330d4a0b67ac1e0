// Restores a backup into a new volume as a single step of a larger operation.
import type { StepTools } from '../../core/actions/acceptedAction.ts'
import type { Outcome, StepProgress } from '../../core/actions/steps.ts'
import type { BackupTools } from './backupTools.ts'
import { Restore } from './restoreBackup.ts'
import type { RestorePlan } from './restorePlan.ts'

const CLEANUP_TIMEOUT_MS = 60_000

interface RestoreDeps {
  readonly tools: BackupTools
  readonly steps: StepTools
  /** Called as soon as the volume holds the verified data. */
  readonly onRestored: () => void
}

/** Fails if the volume exists. Removes its temporary data even if it fails or is stopped. */
export async function* restoreIntoNewVolume(
  target: Pick<RestorePlan, 'backup' | 'node' | 'volume' | 'server' | 'database'>,
  { tools, steps, onRestored }: RestoreDeps,
  signal: AbortSignal,
): AsyncGenerator<StepProgress, Outcome> {
  const unused = { users: [], uses: [], mounted: [], from: null, share: null, leftShare: null }
  const restore = new Restore({ ...target, ...unused, isInPlace: false }, [], tools)
  try {
    const outcome = yield* restore.loadStep().run(steps, signal)
    if (outcome.state === 'done') onRestored()
    return outcome
  } finally {
    const cleanup = yield* restore.cleanUpStep().run(steps, AbortSignal.timeout(CLEANUP_TIMEOUT_MS))
    if (cleanup.state === 'failed') yield { detail: cleanup.detail, log: [cleanup.detail] }
  }
}
