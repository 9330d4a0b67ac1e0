// Finds the host folders that a backup includes or skips.
import type { ActionOf } from '#shared/actions/index.ts'
import { includesType, isLeftOut, matchesSource } from '#shared/storage/backup.ts'
import type { DataWithBackups } from '#shared/storage/backupOverview.ts'
import { cleanSource, isHostPath } from '#shared/storage/hostPaths.ts'

export type BackupScope = Pick<
  ActionOf<'backup.create'>,
  'sources' | 'stack' | 'hostFolders' | 'containerFolders' | 'exclude' | 'reportedServices'
>

const isPresent = ({ state }: DataWithBackups): boolean => state !== 'unused' && state !== 'unreached'

const isNamed = ({ sources }: BackupScope, data: DataWithBackups): boolean =>
  sources.some((source) => matchesSource(source, data))

/** Returns the bind mounts and the volumes that bind a folder. Does not apply `exclude`. */
export const findIncludedFolders = (
  scope: BackupScope,
  data: readonly DataWithBackups[],
): DataWithBackups[] =>
  data.filter(
    (each) =>
      each.hostPath !== undefined &&
      isPresent(each) &&
      (scope.sources.length > 0
        ? isNamed(scope, each)
        : !each.excluded && (scope.stack ?? each.stack) === each.stack && includesType(scope, each)),
  )

/** Returns the bind mounts of a rule's services that the rule does not back up, unless it has `hostFolders`. */
export function findSkippedFolders(scope: BackupScope, data: readonly DataWithBackups[]): DataWithBackups[] {
  if (scope.hostFolders === true) return []
  const exclude = (scope.exclude ?? []).map(cleanSource)
  const services = new Set([
    ...(scope.reportedServices ?? []),
    ...data.flatMap((each) => (isNamed(scope, each) ? each.services : [])),
  ])
  return data.filter(
    (each) =>
      isHostPath(each.name) &&
      each.containers === undefined &&
      isPresent(each) &&
      !isLeftOut(each, exclude) &&
      (scope.sources.length === 0
        ? (scope.stack ?? each.stack) === each.stack
        : !isNamed(scope, each) && each.services.some((name) => services.has(name))),
  )
}

/** Returns the folders that `containerFolders` adds to a backup. */
export const findContainerFolders = (
  { sources, stack, exclude = [] }: BackupScope,
  data: readonly DataWithBackups[],
): DataWithBackups[] =>
  sources.length > 0 || stack !== undefined
    ? []
    : data.filter((each) => each.containers !== undefined && !isLeftOut(each, exclude.map(cleanSource)))

/** Returns the fields that add the skipped folders to a rule's backup. */
export const addFolders = ({ sources }: BackupScope, skipped: readonly DataWithBackups[]) => ({
  hostFolders: true,
  sources: sources.length === 0 ? [] : [...sources, ...skipped.map(({ source }) => source)],
})
