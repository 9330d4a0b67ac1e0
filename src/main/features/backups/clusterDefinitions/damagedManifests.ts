// Finds cluster definitions with a damaged manifest. Such a definition is missing from the list of backups,
// so it is reported as a problem of its backup destination.
import { AppError } from '#shared/errors.ts'
import { forEachConcurrent } from '#core/jobs/forEachConcurrent.ts'
import type { BackupStorage, StoredFile } from '../storage/storage.ts'
import { readDefinitionManifest } from './definitionFiles.ts'
import { isDefinitionPath } from './definitionPaths.ts'

const PARALLEL_READS = 8

/**
 * Creates a function that returns the paths of the damaged manifests. Once a manifest is known to be intact,
 * the function rereads it only if the file changes.
 */
export function createDamagedManifestFinder() {
  const intactByDestination = new Map<string, ReadonlySet<string>>()
  return async (
    destination: string,
    storage: BackupStorage,
    files: readonly StoredFile[],
    signal: AbortSignal,
  ): Promise<string[]> => {
    const intact = new Set<string>()
    const damaged: string[] = []
    const manifests = files.filter(({ path }) => isDefinitionPath(path))
    await forEachConcurrent(manifests, PARALLEL_READS, async ({ path, bytes, changedAt }) => {
      const version = `${path} ${bytes} ${changedAt.getTime()}`
      try {
        if (intactByDestination.get(destination)?.has(version) !== true)
          await readDefinitionManifest(storage, path, signal)
        intact.add(version)
      } catch (error) {
        if (!(error instanceof AppError) || !['backup.damaged', 'backup.notFound'].includes(error.code))
          throw error
        if (error.code === 'backup.damaged') damaged.push(path)
      }
    })
    intactByDestination.set(destination, intact)
    return damaged.sort()
  }
}
