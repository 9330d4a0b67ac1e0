// Deletes backups and frees their space. Deleting an incremental backup frees nothing until restic prunes its
// repository, so each repository is recorded until that has succeeded, even across restarts.
import { AppError } from '#shared/errors.ts'
import { hasDamagedData } from '#shared/storage/backup.ts'
import type { BackupStore, Deletion, Pruner, StoredBackup } from '../backupTypes.ts'
import { dataPath } from '../manifests.ts'
import { manifestFolderOf } from '../restic/repository.ts'
import { removeRepository } from '../restic/storedSnapshots.ts'
import type { DestinationStore, PendingPrune } from '../storage/destinationStore.ts'
import type { BackupStorage } from '../storage/storage.ts'

interface DeletionContext extends Pick<BackupStore, 'openRepository'> {
  readonly destination: string
  readonly storage: BackupStorage
  readonly store: DestinationStore
  readonly pruner: Pruner
  /** `isComplete` is false if a manifest could not be read. */
  readonly scan: (folder: string) => Promise<{ backups: readonly StoredBackup[]; isComplete: boolean }>
  readonly isBeingWritten: (repository: string) => boolean
  readonly now: () => Date
}

/** A rule applies retention once per item. Each item must not wait for the same failure again. */
const RETRY_AFTER_MS = 30 * 60_000

/** Also frees the space that earlier deletions at the destination could not free. */
export async function deleteBackups(
  backups: readonly StoredBackup[],
  context: DeletionContext,
  signal: AbortSignal,
): Promise<Deletion> {
  const { destination, storage, store, now } = context
  const { swarmId } = context.pruner
  const earlier = store.listPendingPrunes().filter((each) => each.destination === destination)
  const affected = new Map<string, PendingPrune>()
  for (const { restic, name, node } of backups) {
    if (restic === undefined) continue
    const { repository } = restic
    const pending = earlier.find((each) => each.repository === repository)
    affected.set(repository, { ...pending, destination, repository, swarmId, name, node })
  }
  for (const pending of affected.values()) store.savePendingPrune(pending)

  // Delete the manifests first, so that an interruption never leaves a manifest whose data file is missing.
  const paths = backups.map(({ path }) => path)
  await storage.remove(paths, signal)
  if (paths.length > 0) store.removeBackups(destination, paths)
  await storage.remove(
    backups.map((backup) => dataPath(backup.path, backup)),
    signal,
  )

  // A prune gives the repository's password to a node, so it is repeated only in the swarm that started it.
  const retries = earlier.filter(
    ({ repository, failure, ...pending }) =>
      pending.swarmId === swarmId &&
      !affected.has(repository) &&
      (failure === undefined || now().getTime() - Date.parse(failure.at) >= RETRY_AFTER_MS),
  )
  const notes = new Set<string>()
  for (const pending of [...affected.values(), ...retries]) {
    try {
      await freeSpace(pending, context, signal)
      store.removePendingPrune(pending)
    } catch (error) {
      if (signal.aborted) break
      if (!(error instanceof AppError)) throw error
      const count = (pending.failure?.count ?? 0) + 1
      store.savePendingPrune({
        ...pending,
        failure: { at: now().toISOString(), count, message: error.message },
      })
      if (affected.has(pending.repository)) notes.add(`their space was not freed: ${error.message}`)
    }
  }
  return { deleted: backups, notes: [...notes] }
}

async function freeSpace(
  { repository, node }: PendingPrune,
  { destination, storage, scan, isBeingWritten, openRepository, pruner }: DeletionContext,
  signal: AbortSignal,
): Promise<void> {
  const { backups, isComplete } = await scan(manifestFolderOf(repository))
  const remaining = backups.filter(({ restic }) => restic?.repository === repository)
  const isUnused = remaining.length === 0 && isComplete && !isBeingWritten(repository)
  if (isUnused && (await removeRepository(storage, repository, signal))) return
  // restic cannot prune a damaged repository. It gets no new data, and is deleted with its last backup.
  if (remaining.some(hasDamagedData)) return
  await pruner.prune(await openRepository(destination, repository, signal), node, signal)
}
