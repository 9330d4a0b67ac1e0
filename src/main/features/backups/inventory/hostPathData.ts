// Adds bind mounts to a cluster's volumes, as volumes whose name is the host path, and classifies all of them.
import type { NodeVolume, Volume } from '../../../../shared/model/data/volume.ts'
import {
  classifyMount,
  type HostPathInfo,
  type MountClass,
} from '../../../../shared/storage/classifyMount.ts'
import { boundFolderOf, isHostPath, isWithin, bindOptions } from '../../../../shared/storage/hostPaths.ts'
import { backupLabel } from '../../../../shared/databases/databaseStorage.ts'
import { meetsConstraints } from '../../../../shared/swarm/constraintMatch.ts'
import type { ClusterState } from '../../../core/state/clusterState.ts'
import type { ServiceMounts } from '../../storage/index.ts'
import { STOPPED_CONSTRAINT } from '../../../../shared/model/swarm/stoppedService.ts'

type SwarmObjects = Pick<ClusterState, 'services' | 'tasks' | 'nodes'>

export interface DataInstance extends NodeVolume {
  readonly class?: MountClass
  /** Set for a bind mount, and for a volume that binds a folder. */
  readonly hostPath?: string
  readonly isFile?: boolean
  /** True if this path needs no backup of its own, because it is inside another mount of the same stack. */
  readonly isCovered?: boolean
}

export interface DataVolume extends Volume {
  readonly on: DataInstance[]
}

/** What each node reports about its host paths, by node ID and then by path. */
export type HostPathsByNode = ReadonlyMap<string, ReadonlyMap<string, HostPathInfo>>

export const findHostPath = (name: string, { driver, options }: NodeVolume): string | null =>
  isHostPath(name) ? name : boundFolderOf(driver, options)

/**
 * Lists each bind mount on the nodes that run its services. For a service without running tasks, lists it on all
 * nodes that may run the service.
 * @param nodeIds the nodes that respond
 */
export function listBindMounts(
  binds: ServiceMounts,
  state: SwarmObjects,
  nodeIds: ReadonlySet<string>,
): Volume[] {
  if (binds.size === 0) return []
  const running = Map.groupBy(
    [...state.tasks.values()].filter(({ phase }) => phase === 'running' || phase === 'starting'),
    ({ serviceId }) => serviceId,
  )
  const nodes = [...state.nodes.values()].sort((a, b) => a.hostname.localeCompare(b.hostname))
  return [...binds].map(([path, mounts]): Volume => {
    const services = [...new Set(mounts.flatMap(({ id }) => state.services.get(id) ?? []))]
    const tasks = Map.groupBy(
      services.flatMap(({ id, name }) => (running.get(id) ?? []).map((task) => ({ task, service: name }))),
      ({ task }) => task.nodeId,
    )
    const stopped = services.filter(({ id }) => !running.has(id))
    const on = nodes
      .filter(({ id }) => nodeIds.has(id))
      .filter(
        (node) =>
          tasks.has(node.id) ||
          stopped.some(({ constraints }) =>
            meetsConstraints(
              node,
              constraints.filter((each) => each !== STOPPED_CONSTRAINT),
            ),
          ),
      )
      .map(({ id, hostname }): NodeVolume => ({
        nodeId: id,
        hostname,
        ...bindOptions(path),
        labels: {},
        mountpoint: path,
        createdAt: null,
        sizeBytes: null,
        users: (tasks.get(id) ?? []).map(({ task, service }) => ({
          container: task.containerId ?? '',
          name: task.name,
          service,
          running: true,
        })),
      }))
    const stacks = new Set(mounts.map(({ stack }) => stack))
    const stack = stacks.size === 1 ? (mounts[0]?.stack ?? null) : null
    return {
      name: path,
      anonymous: false,
      stack,
      kind: 'bind',
      on,
      services: [...mounts],
      differs: [],
      drifted: [],
      failures: [],
    }
  })
}

/** Classifies each volume on each node. Drops bind mounts that hold no data there. */
export function classifyVolumes(
  volumes: readonly Volume[],
  state: SwarmObjects,
  found: HostPathsByNode,
): DataVolume[] {
  const classified = volumes.map((volume): DataVolume => {
    const on = volume.on.flatMap((instance): DataInstance[] => {
      const hostPath = findHostPath(volume.name, instance)
      const info = found.get(instance.nodeId)?.get(hostPath ?? '')
      const result = {
        ...instance,
        class: classify(volume, instance, state, info),
        ...(hostPath !== null && { hostPath }),
        ...(info?.kind === 'file' && { isFile: true }),
      }
      if (!isHostPath(volume.name)) return [result]
      // Without a running task, only the path itself shows whether this node has the data.
      const mayExist =
        info === undefined || info.kind === 'unknown' ? volume.on.length === 1 : info.kind !== 'missing'
      return result.class !== 'system' && (instance.users.length > 0 || mayExist) ? [result] : []
    })
    return { ...volume, on }
  })
  return coverNestedPaths(classified, state)
}

/** Data is disposable only if all its services say so. It is shared if one of them says so. */
function classify(
  { name, services }: Volume,
  { driver, options }: NodeVolume,
  state: SwarmObjects,
  info: HostPathInfo | undefined,
): MountClass {
  const mount = { type: isHostPath(name) ? 'bind' : 'volume', source: name, driver, options }
  const classes = services.map(({ id, target }) =>
    classifyMount({ ...mount, target }, state.services.get(id)?.labels, info),
  )
  return (
    (['shared', 'local'] as const).find((each) => classes.includes(each)) ??
    classes[0] ??
    classifyMount({ ...mount, target: '/' }, {}, info)
  )
}

/** Whether a dump or a label takes the place of a backup of the files. */
export function needsNoFileBackup(
  { name, services }: Volume,
  on: DataInstance,
  state: SwarmObjects,
): boolean {
  const users = services.flatMap(({ id }) => state.services.get(id) ?? [])
  return (
    on.class === 'disposable' ||
    users.some(({ database }) => database?.dumpedVolume === name) ||
    (users.length > 0 && users.every(({ labels }) => labels[backupLabel] === 'false'))
  )
}

/**
 * Lets a host path stand for the paths inside it, and for their services. This applies only within a stack, so that
 * the backup of one stack never needs the folder of another.
 */
function coverNestedPaths(volumes: readonly DataVolume[], state: SwarmObjects): DataVolume[] {
  const byName = new Map(volumes.map((volume) => [volume.name, volume]))
  const isWritten = ({ services }: Volume): boolean => services.some(({ readOnly }) => !readOnly)
  // Innermost first, so that a path passes on the services of the paths that it covers.
  for (const { name } of volumes
    .filter((each) => isHostPath(each.name))
    .sort((a, b) => b.name.length - a.name.length)) {
    for (let end = name.lastIndexOf('/'); end > 0; end = name.lastIndexOf('/', end - 1)) {
      const [inner, outer] = [byName.get(name), byName.get(name.slice(0, end))]
      if (inner === undefined || outer === undefined || (isWritten(inner) && !isWritten(outer))) continue
      const isSameStack =
        inner.stack === outer.stack &&
        (inner.stack !== null ||
          inner.services.every(({ id }) => outer.services.some((each) => each.id === id)))
      const covered = inner.on.filter(
        (each) =>
          isSameStack &&
          each.isCovered !== true &&
          !needsNoFileBackup(inner, each, state) &&
          outer.on.some(
            (other) =>
              other.nodeId === each.nodeId &&
              other.class === each.class &&
              !needsNoFileBackup(outer, other, state),
          ),
      )
      if (covered.length === 0) continue
      byName.set(name, {
        ...inner,
        on: inner.on.map((each) => (covered.includes(each) ? { ...each, isCovered: true } : each)),
      })
      byName.set(outer.name, {
        ...outer,
        services: [...outer.services, ...inner.services],
        on: outer.on.map((each) => ({
          ...each,
          users: [...each.users, ...(covered.find(({ nodeId }) => nodeId === each.nodeId)?.users ?? [])],
        })),
      })
    }
  }
  return [...byName.values()]
}

/**
 * Returns the folders inside a host folder that its backup omits: those that the user left out, and mounts whose files
 * need no backup, such as the folder of a dumped database.
 */
export function findOmittedFolders(
  { hostPath, nodeId }: DataInstance,
  exclude: readonly string[],
  { volumes, state }: { readonly volumes: readonly DataVolume[]; readonly state: SwarmObjects },
): string[] {
  if (hostPath === undefined) return []
  const isInside = (path: string): boolean => path !== hostPath && isWithin(path, hostPath)
  const mounts = volumes.flatMap((volume) =>
    volume.on.flatMap((on) =>
      on.nodeId === nodeId &&
      on.hostPath !== undefined &&
      isInside(on.hostPath) &&
      (needsNoFileBackup(volume, on, state) || exclude.includes(volume.name))
        ? on.hostPath
        : [],
    ),
  )
  const paths = [...new Set([...exclude.filter(isInside), ...mounts])]
  return paths.filter((path) => !paths.some((other) => other !== path && isWithin(path, other))).sort()
}
