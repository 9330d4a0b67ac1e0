// Finds the host folders and databases of standalone containers. Their folders are kept apart from those of services,
// so that a container never changes what a backup of services includes.
import { backupLabel, databaseKindOf } from '#shared/databases/databaseStorage.ts'
import type { Volume } from '#shared/model/data/volume.ts'
import { isConfigFile, isSystemPath } from '#shared/storage/classifyMount.ts'
import { bindOptions, cleanPath, isHostPath, isInFolder } from '#shared/storage/hostPaths.ts'
import { findCoverage } from '#shared/storage/pathCoverage.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { isStandalone, type EngineContainer } from '../../storage/index.ts'
import { servicesOf, shareAt, volumeData } from './findClusterData.ts'
import { classifyVolumes, type DataInstance, type DataVolume, type HostPathsByNode } from './hostPathData.ts'

type SwarmObjects = Pick<ClusterState, 'services' | 'tasks' | 'nodes' | 'dataFacts'>
export type ContainersByNode = ReadonlyMap<string, readonly EngineContainer[]>

/** The host paths that a standalone container can write data to. Empty for a task or a helper. */
export function listWrittenPaths(container: EngineContainer): string[] {
  const paths = (isStandalone(container) ? (container.binds ?? []) : []).flatMap(({ source, readOnly }) =>
    readOnly || !isHostPath(source) ? [] : cleanPath(source),
  )
  return [...new Set(paths)].filter((path) => !isSystemPath(path))
}

/** Stopped containers count too, because they can be started again. */
export function listContainerMounts(containers: ContainersByNode, { nodes }: SwarmObjects): DataVolume[] {
  const instances = [...containers].flatMap(([nodeId, onNode]) => {
    const mounts = onNode.flatMap((container) =>
      listWrittenPaths(container).map((path) => ({ ...container, path })),
    )
    return [...Map.groupBy(mounts, ({ path }) => path)].map(([path, users]): DataInstance => ({
      nodeId,
      hostname: nodes.get(nodeId)?.hostname ?? nodeId,
      ...bindOptions(path),
      labels: users.every(({ labels }) => labels?.[backupLabel] === 'false')
        ? { [backupLabel]: 'false' }
        : {},
      mountpoint: path,
      createdAt: null,
      sizeBytes: null,
      users: users.map(({ id, name, running }) => ({ container: id, name, service: null, running })),
      containers: users,
    }))
  })
  instances.sort((a, b) => a.hostname.localeCompare(b.hostname))
  return [...Map.groupBy(instances, ({ mountpoint }) => mountpoint)].map(([name, on]) => ({
    name,
    anonymous: false,
    stack: null,
    kind: 'bind',
    on,
    services: [],
    differs: [],
    drifted: [],
    failures: [],
  }))
}

const isOnSameDisk = (a: DataInstance, b: DataInstance): boolean =>
  a.nodeId === b.nodeId || (a.class === 'shared' && b.class === 'shared')

const toPath = ({ hostPath = '', realPath = null, skipped = [] }: DataInstance) => ({
  path: hostPath,
  realPath,
  omitted: skipped,
})

const contains = (outer: DataInstance, inner: DataInstance): boolean =>
  isOnSameDisk(outer, inner) &&
  outer.hostPath !== inner.hostPath &&
  isInFolder(inner.hostPath ?? '', outer.hostPath ?? '') &&
  findCoverage(toPath(inner), toPath(outer)).isCovered

const ownersOf = ({ containers = [] }: DataInstance): string[] =>
  containers.map(({ project, id }) => project ?? id)

/** The host paths that have a backup of their own, or a label that excludes them. */
const listBackedPaths = (volumes: readonly DataVolume[], state: SwarmObjects) =>
  volumes
    .filter(({ on }) => on.some(({ hostPath }) => hostPath !== undefined))
    .flatMap((volume) => {
      const rows = volumeData(volume, state)
      const isDumped = servicesOf(volume, state).some(
        ({ database }) => database?.dumpedVolume === volume.name,
      )
      return volume.on.flatMap((on) => {
        const row = rows.find(({ node, share }) =>
          share === null ? node === on.hostname : share === shareAt(on),
        )
        return row === undefined || on.hostPath === undefined || on.class === 'system'
          ? []
          : { on, isDumped, isCopied: !isDumped && !row.excluded }
      })
    })

/**
 * Drops the paths that hold no data or that a service also mounts, and marks those that another backup includes.
 * @param volumes the classified volumes, and the bind mounts of services
 */
export function classifyContainerMounts(
  mounts: readonly Volume[],
  volumes: readonly DataVolume[],
  state: SwarmObjects,
  found: HostPathsByNode,
): DataVolume[] {
  if (mounts.length === 0) return []
  const known = listBackedPaths(volumes, state)
  const holdsOwnData = (on: DataInstance): boolean => {
    const info = found.get(on.nodeId)?.get(on.mountpoint)
    const isGone =
      info?.kind === 'missing' && on.missingMount === undefined && !on.users.some(({ running }) => running)
    return (
      !isGone &&
      !isConfigFile(info) &&
      !known.some((each) => isOnSameDisk(each.on, on) && each.on.hostPath === on.hostPath)
    )
  }
  const folders = mounts
    .flatMap((mount) => classifyVolumes([mount], state, found, new Set(found.keys())))
    .map((folder) => ({ ...folder, on: folder.on.filter(holdsOwnData) }))
  const outers = [...known, ...listBackedPaths(folders, state)].flatMap(({ on, isCopied }) =>
    isCopied ? on : [],
  )
  // The backup of one project must never need the folder of another.
  const covers = (outer: DataInstance, inner: DataInstance): boolean =>
    contains(outer, inner) &&
    outer.class === inner.class &&
    inner.missingMount === undefined &&
    (outer.containers === undefined || ownersOf(inner).every((owner) => ownersOf(outer).includes(owner)))
  return folders.map((folder) => ({
    ...folder,
    on: folder.on.map((on) => ({
      ...on,
      isCovered: outers.some((outer) => covers(outer, on)),
      skipped: known.flatMap((each) =>
        each.isDumped && contains(on, each.on) ? (each.on.hostPath ?? []) : [],
      ),
    })),
  }))
}

/** The mounts of a database container that hold scripts, settings, dumps or logs. */
const NON_DATA_TARGET = /^\/(?:docker-entrypoint|etc\/|backup|dump|var\/log)/

/** Sets `databaseContainers`. Redis is left out, because it replaces its snapshot atomically. */
export function markContainerDatabases(
  volumes: readonly DataVolume[],
  containers: ContainersByNode,
): DataVolume[] {
  const isDatabase = (each: EngineContainer): boolean =>
    each.running &&
    isStandalone(each) &&
    ![null, 'redis'].includes(databaseKindOf(each.image, each.labels ?? {}))
  const databases = new Map([...containers].map(([nodeId, all]) => [nodeId, all.filter(isDatabase)]))
  return volumes.map((volume) => ({
    ...volume,
    on: volume.on.map((on) => {
      const writers = (databases.get(on.nodeId) ?? []).filter(
        ({ writtenVolumes = [], binds = [] }) =>
          writtenVolumes.some(({ name, target }) => name === volume.name && !NON_DATA_TARGET.test(target)) ||
          binds.some(
            ({ source, target, readOnly }) =>
              !readOnly &&
              !NON_DATA_TARGET.test(target) &&
              on.hostPath !== undefined &&
              isInFolder(cleanPath(source), on.hostPath),
          ),
      )
      return writers.length === 0 ? on : { ...on, databaseContainers: writers.map(({ name }) => name) }
    }),
  }))
}
