// Finds the cluster definitions that cannot be listed, so that their destination can report them.
import { AppError } from '../../../../shared/errors.ts'
import { forEachConcurrent } from '../../../core/jobs/forEachConcurrent.ts'
import type { BackupStorage, StoredFile } from '../storage/storage.ts'
import { readDefinitionManifest } from './definitionFiles.ts'
import { isDefinitionPath } from './definitionPaths.ts'

const PARALLEL_READS = 8

/** The returned function reads an intact manifest again only after the file has changed. */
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
