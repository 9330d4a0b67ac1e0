// Decides whether the copy of a host folder covers another path on its node. Backups, cluster definitions, rebuilds
// and moves all use this rule. Docker follows the links in a mount's path, but a copy saves a link as a link.
import type { BackupManifest } from './backup.ts'
import type { HostPathInfo } from './classifyMount.ts'
import { cleanPath, isInFolder } from './hostPaths.ts'

export interface ResolvedPath {
  readonly path: string
  /** The path without symbolic links. Null if it is unknown. */
  readonly realPath: string | null
}

export interface FolderCopy extends ResolvedPath {
  /** The paths below `path` that the copy leaves out. */
  readonly omitted?: readonly string[] | undefined
}

interface Coverage {
  /** The path, starting with the copy's `path`, at which the copy holds the data. Null if it may not hold the data. */
  readonly dataPath: string | null
  /** True if the copy holds the data and the path that leads to it. */
  readonly isCovered: boolean
}

export function findCoverage({ path, realPath }: ResolvedPath, copy: FolderCopy): Coverage {
  const none = { dataPath: null, isCovered: false }
  if (realPath === null || copy.realPath === null || !isInFolder(realPath, copy.realPath)) return none
  const dataPath = cleanPath(`${copy.path}/${realPath.slice(copy.realPath.length)}`)
  if (copy.omitted?.some((each) => isInFolder(dataPath, each))) return none
  return { dataPath, isCovered: isInFolder(path, copy.path) }
}

/** A missing path counts as unknown, because it may be a link to a disk that is not mounted. */
export const toResolvedPath = (
  path: string,
  info: Pick<HostPathInfo, 'kind' | 'realPath'> | undefined,
): ResolvedPath => ({
  path,
  realPath: info === undefined || info.kind === 'unknown' || info.kind === 'missing' ? null : info.realPath,
})

/** Lists the paths that the backup of a folder omits, including the mounts in it that link to other data. */
export const listOmittedPaths = (folder: string, hostPath: BackupManifest['hostPath']): string[] =>
  hostPath?.excluded.map(({ path }) => `${folder}/${path}`) ?? []

/** For use without the node. Links were resolved when the backup was made, and its manifest has the result. */
export const isInBackup = (
  source: string,
  { name, hostPath }: Pick<BackupManifest, 'name' | 'hostPath'>,
): boolean =>
  findCoverage(
    { path: source, realPath: source },
    { path: name, realPath: name, omitted: listOmittedPaths(name, hostPath) },
  ).isCovered
