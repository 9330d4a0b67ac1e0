// Deleting an incremental backup frees no space until restic prunes its repository.
import { AppError } from '../../../../shared/errors.ts'
import type { BackupTools } from '../backupTools.ts'
import type { StoredBackup } from '../backupTypes.ts'
import { findReachableNode } from '../findReachableNode.ts'
import { pruneRepository } from './prepareRepository.ts'
import { withRestic } from './resticContainer.ts'

/** Returns a note if the space was not freed. The next deletion frees it, so that is not an error. */
export async function freeSpace(
  deleted: readonly StoredBackup[],
  tools: BackupTools,
  signal: AbortSignal,
): Promise<string[]> {
  const byRepository = new Map(
    deleted.flatMap((backup) =>
      backup.restic === undefined ? [] : [[backup.restic.repository, backup] as const],
    ),
  )
  const notes = new Set<string>()
  for (const [path, backup] of byRepository) {
    try {
      const repository = await tools.copies.openRepository(backup.destination, path, signal)
      // A repository is deleted together with its last backup.
      if ((await repository.storage.list(`${path}/keys`, signal)).length === 0) continue
      const node = await findReachableNode(tools, backup.node, signal)
      await withRestic({ node, tools }, signal, (container) =>
        pruneRepository(container, repository, tools, signal),
      )
    } catch (error) {
      if (signal.aborted) break
      if (!(error instanceof AppError)) throw error
      notes.add(`their space was not freed: ${error.message}`)
    }
  }
  return [...notes]
}
