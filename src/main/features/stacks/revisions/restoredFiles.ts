// Tracks which code a restore or an unfinished deploy has left in the volume of a project's folder.
import { createFolderFinder } from '#shared/compose/folderVolumes.ts'
import { readProjectRecord } from '#shared/compose/projectRecord.ts'
import type { StoredRevision } from './revisionTable.ts'
import { listSinceLastSuccess } from './runningRevisions.ts'

/**
 * Whether the volume's tracked files have changed since the backup was made.
 * @param history newest first
 */
export function hasOlderFiles(history: readonly StoredRevision[], volume: string, backupAt: string): boolean {
  const [newest] = history
  const folder = newest && createFolderFinder(newest.revision.stack, newest.document.source)(volume, {})
  if (folder === undefined) return false
  const [current, saved] = [newest, history.find(({ revision }) => revision.at <= backupAt)].map(
    (each) => each && readProjectRecord(each.document.source)?.folders[folder],
  )
  return Boolean(current) && current !== saved
}

/** Whether older code was restored after the last deploy was requested. */
export function hasRestoredFiles(history: readonly StoredRevision[]): boolean {
  const restoredAtMs = Math.max(0, ...history.map(({ stamps }) => stamps?.restoredAtMs ?? 0))
  return history.every(
    ({ document, stamps }) => Math.max(document.requestedAtMs ?? 0, stamps?.repeatedAtMs ?? 0) < restoredAtMs,
  )
}

export const foldersOf = ({ document }: StoredRevision) => readProjectRecord(document.source)?.folders ?? {}

/**
 * Lists the deploys since the last successful one that may have left their files in a volume, newest first. A deploy
 * updates the volumes before its services, and Docker's rollback does not undo that.
 */
export function listUnfinishedUpdates(history: readonly StoredRevision[]): StoredRevision[] {
  // A saved edit has no plan, and writes no files.
  const deploys = history.filter(
    ({ revision, document }) => document.plan !== null || revision.filesUnavailable,
  )
  return listSinceLastSuccess(deploys).filter(
    ({ revision, stamps }) => revision.outcome !== 'converged' && stamps?.revertedAtMs === undefined,
  )
}
