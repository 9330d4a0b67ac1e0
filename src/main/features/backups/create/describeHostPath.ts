import type { BackupManifest } from '#shared/storage/backup.ts'
import { AppError } from '#shared/errors.ts'
import { isInFolder } from '#shared/storage/hostPaths.ts'
import { findCoverage, toResolvedPath } from '#shared/storage/pathCoverage.ts'
import type { Host } from '#core/hosts/host.ts'
import { inspectHostPaths } from '#core/hosts/inspectHostPaths.ts'

/**
 * Returns the manifest's record of a host path, and the folders to hide from its backup. The record has the owner and
 * mode of each hidden folder, so that a restore can create it.
 * @throws AppError `engine.conflict` if a disk or share inside the folder is not mounted
 */
export async function describeHostPath(
  host: Host,
  { path, hostname }: { readonly path: string; readonly hostname: string },
  omitted: readonly string[],
  signal: AbortSignal,
): Promise<{ hostPath: NonNullable<BackupManifest['hostPath']>; hidden: string[] }> {
  const found = await inspectHostPaths(host, [path, ...omitted], signal)
  const root = found.get(path)
  const copy = { path, realPath: root?.realPath ?? path }
  const unmounted = root?.unmountedInside?.find(
    (point) => !omitted.some((each) => isInFolder(point, found.get(each)?.realPath ?? each)),
  )
  if (unmounted !== undefined)
    throw new AppError('engine.conflict', `${unmounted} is not mounted on ${hostname}.`, {
      hint: `Mount it, remove it from /etc/fstab, or leave it out of the backup of ${path}.`,
    })
  const hidden: string[] = []
  const excluded = omitted.flatMap((each) => {
    const { kind = 'unknown', attributes = root?.attributes } = found.get(each) ?? {}
    const relative = each.slice(path.length + 1)
    if (kind === 'missing') return []
    if (kind !== 'unknown') {
      // The backup holds only the link, so there is nothing to hide.
      if (findCoverage(toResolvedPath(each, found.get(each)), copy).dataPath !== each)
        return { path: relative }
      if (kind !== 'folder') return []
    }
    hidden.push(relative)
    return { path: relative, ...attributes }
  })
  return { hostPath: { path, isFile: root?.kind === 'file', excluded }, hidden }
}
