// Decides which mounts the backup of a host folder includes, and which paths inside the folder it omits.
import { backupLabel } from '#shared/databases/databaseStorage.ts'
import type { Volume } from '#shared/model/data/volume.ts'
import { isHostPath, isInFolder } from '#shared/storage/hostPaths.ts'
import { findCoverage, type ResolvedPath } from '#shared/storage/pathCoverage.ts'
import type { SwarmObjects } from './findClusterData.ts'
import type { DataInstance, DataVolume } from './hostPathData.ts'

/** A bind mount, or a volume that binds a folder, on one node. */
interface HostMount extends ResolvedPath {
  readonly volume: Volume
  readonly on: DataInstance
}

const listHostMounts = (volumes: readonly DataVolume[]): HostMount[] =>
  volumes.flatMap((volume) =>
    volume.on.flatMap((on) =>
      on.hostPath === undefined ? [] : { volume, on, path: on.hostPath, realPath: on.realPath ?? null },
    ),
  )

const isInside = (path: string, folder: string): boolean => path !== folder && isInFolder(path, folder)
const isWritten = ({ services }: Volume): boolean => services.some(({ readOnly }) => !readOnly)
const isMountedBy = ({ services }: Volume, id: string): boolean => services.some((each) => each.id === id)

/** Returns why the mount's files need no backup, or null if they need one. */
function findSkipReason({ volume, on }: HostMount, { services }: SwarmObjects): 'dump' | 'label' | null {
  const users = volume.services.flatMap(({ id }) => services.get(id) ?? [])
  if (users.some(({ database }) => database?.dumpedVolume === volume.name)) return 'dump'
  const isExcluded = users.length > 0 && users.every(({ labels }) => labels[backupLabel] === 'false')
  return isExcluded || on.class === 'disposable' ? 'label' : null
}

/** A label applies to the outer folder only if no service without the label keeps its data in the inner folder. */
const isLabelAgreed = (inner: Volume, outer: Volume): boolean =>
  outer.services.every(({ id, readOnly }) => isMountedBy(inner, id) || (readOnly && isWritten(inner)))

function includes(
  outer: HostMount & { omitted: string[] },
  inner: HostMount & { omitted: string[] },
): boolean {
  const { stack, services } = inner.volume
  return (
    // A mount behind a link always gets its own backup, because a rule may leave out the link's target.
    findCoverage(inner, outer).dataPath === inner.path &&
    outer.omitted.every((path) => !isInside(path, inner.path) || inner.omitted.includes(path)) &&
    (inner.on.missingMount === undefined || outer.on.missingMount !== undefined) &&
    outer.on.class === inner.on.class &&
    (isWritten(outer.volume) || !isWritten(inner.volume)) &&
    // The backup of one stack must never need the folder of another.
    outer.volume.stack === stack &&
    (stack !== null || services.every(({ id }) => isMountedBy(outer.volume, id)))
  )
}

/** Sets `skipped` and `isCovered`, and adds the services of each covered mount to the folder that includes it. */
export function mergeNestedPaths(volumes: readonly DataVolume[], state: SwarmObjects): DataVolume[] {
  const results = new Map<DataInstance, { skipped: string[]; isCovered: boolean; nested: HostMount[] }>()
  for (const onNode of Map.groupBy(listHostMounts(volumes), ({ on }) => on.nodeId).values()) {
    const reasons = new Map(onNode.map((mount) => [mount, findSkipReason(mount, state)]))
    const skippable = onNode.filter((mount) => reasons.get(mount) !== null)
    const outers: Array<HostMount & { omitted: string[] }> = []
    for (const mount of onNode.toSorted((a, b) => a.path.length - b.path.length)) {
      const skipped = skippable.flatMap((inner) => {
        if (reasons.get(inner) === 'label' && !isLabelAgreed(inner.volume, mount.volume)) return []
        // Whatever the real path is, the mount's own path holds no other data.
        const isUnknown = inner.realPath === null || mount.realPath === null
        const path = isUnknown ? inner.path : findCoverage(inner, mount).dataPath
        return path !== null && isInside(path, mount.path) ? path : []
      })
      const copy = { ...mount, omitted: skipped }
      const isCandidate = isHostPath(mount.volume.name) && reasons.get(mount) === null
      const outer = isCandidate ? outers.find((each) => includes(each, copy)) : undefined
      results.set(mount.on, { skipped, isCovered: outer !== undefined, nested: [] })
      if (outer !== undefined) results.get(outer.on)?.nested.push(mount)
      else if (isCandidate) outers.push(copy)
    }
  }
  return volumes.map((volume) => {
    const inners = new Set(
      volume.on.flatMap((on) => results.get(on)?.nested.map((each) => each.volume) ?? []),
    )
    return {
      ...volume,
      services: [volume, ...inners].flatMap(({ services }) => services),
      on: volume.on.map((on) => {
        const { nested = [], ...result } = results.get(on) ?? {}
        return { ...on, ...result, users: [...on.users, ...nested.flatMap((each) => each.on.users)] }
      }),
    }
  })
}

/**
 * Returns the paths inside a host folder whose data its backup omits: the paths in `exclude`, the folders whose files
 * need no backup, and the mounts that link to data that the backup does not hold.
 */
export function findOmittedPaths(
  { hostPath, realPath = null, nodeId, skipped = [] }: DataInstance,
  exclude: readonly string[],
  volumes: readonly DataVolume[],
): string[] {
  if (hostPath === undefined) return []
  const inners = listHostMounts(volumes).filter(
    ({ on, path }) => on.nodeId === nodeId && isInside(path, hostPath),
  )
  const omitted = [
    ...exclude.filter((path) => isInside(path, hostPath)),
    ...inners.flatMap(({ volume, path }) => (exclude.includes(volume.name) ? path : [])),
    ...skipped,
  ]
  const linked = inners.filter(
    (inner) =>
      realPath !== null &&
      inner.realPath !== null &&
      !findCoverage(inner, { path: hostPath, realPath, omitted }).isCovered,
  )
  const paths = [...new Set([...omitted, ...linked.map(({ path }) => path)])]
  return paths.filter((path) => !paths.some((other) => isInside(path, other))).sort()
}
