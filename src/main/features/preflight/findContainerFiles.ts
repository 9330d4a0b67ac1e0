// Finds the files that a task has written to its container, instead of a mount. Needs no shell.
import { posix } from 'node:path'
import { z } from 'zod'
import { listContainerChanges, readContainerArchive } from '../../core/docker/api/containers.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { list, parseRecord, text } from '../../core/docker/fieldSchemas.ts'
import { orNull } from '../../core/docker/notFound.ts'
import { tarEntries } from '../../core/docker/tarEntries.ts'
import type { MountedTask } from '../services/index.ts'

const [ADDED, DELETED] = [1, 2]
const MAX_INSPECTED_PATHS = 20
const changeList = list(z.object({ Path: text, Kind: z.number() }))

export interface ChangedPath {
  readonly path: string
  readonly isAdded: boolean
}

/** Omits the folders that Docker lists because of their content. Added paths come first. */
export async function listChangedPaths(
  engine: Engine,
  id: string,
  signal: AbortSignal,
): Promise<ChangedPath[]> {
  const changes = parseRecord(changeList, await listContainerChanges(engine, id, signal), 'the changed files')
  const folders = new Set(changes.map(({ Path }) => posix.dirname(Path)))
  return changes
    .filter(({ Path, Kind }) => Kind !== DELETED && !folders.has(Path))
    .toSorted((a, b) => b.Kind - a.Kind)
    .map(({ Path, Kind }) => ({ path: Path, isAdded: Kind === ADDED }))
}

/**
 * Returns the first path with new content. Docker also lists empty folders, the mount points that it creates, and
 * files that only got another owner or were opened for writing.
 */
export async function findWrittenFile(
  engine: Engine,
  { containerId, createdMs }: MountedTask,
  candidates: readonly ChangedPath[],
  signal: AbortSignal,
): Promise<string | undefined> {
  for (const { path, isAdded } of candidates.slice(0, MAX_INSPECTED_PATHS)) {
    const archive = await orNull(readContainerArchive(engine, containerId, signal, { path, about: 'a file' }))
    if (archive === null) continue
    const entry = await tarEntries(archive, new Set())
      .next()
      .finally(() => archive.destroy())
    if (entry.done || entry.value.size === 0) continue
    if (isAdded || entry.value.modifiedAt >= Math.floor(createdMs / 1000)) return path
  }
  return candidates[MAX_INSPECTED_PATHS]?.path
}
