// Lists and deletes snapshots without a node. A snapshot is one file, and restic's `forget` only deletes that file,
// but does not report a refused deletion.
import type { BackupManifest } from '#shared/storage/backup.ts'
import { forEachConcurrent } from '#core/jobs/forEachConcurrent.ts'
import type { BackupStorage, StoredFile } from '../storage/storage.ts'

const PARALLEL_LISTINGS = 8
/** restic renews a lock every 5 minutes. The margin allows for clocks that differ. */
const LOCK_LIFETIME_MS = 60 * 60_000

export const repositoriesOf = (manifests: readonly BackupManifest[]): string[] => [
  ...new Set(manifests.flatMap(({ restic }) => restic?.repository ?? [])),
]

export async function listSnapshots(
  storage: BackupStorage,
  repositories: readonly string[],
  signal: AbortSignal,
): Promise<StoredFile[]> {
  const lists: StoredFile[][] = []
  await forEachConcurrent(repositories, PARALLEL_LISTINGS, async (repository) => {
    lists.push(await storage.list(`${repository}/snapshots`, signal))
  })
  return lists.flat()
}

/** Deletes a repository that no backup uses. Returns false, and deletes nothing, if restic may be working in it. */
export async function removeRepository(
  storage: BackupStorage,
  repository: string,
  signal: AbortSignal,
): Promise<boolean> {
  const files = await storage.list(repository, signal)
  const isActiveLock = ({ path, changedAt }: StoredFile): boolean =>
    path.startsWith(`${repository}/locks/`) && Date.now() - changedAt.getTime() < LOCK_LIFETIME_MS
  if (files.some(isActiveLock)) return false
  // Without its configuration, no backup starts in the repository, even if the rest is never deleted.
  await storage.remove([`${repository}/config`], signal)
  await storage.remove(
    files.flatMap(({ path }) => (path === `${repository}/config` ? [] : path)),
    signal,
  )
  return true
}
