// Adds bind mounts to a cluster's volumes, as volumes whose name is the host path, and classifies all of them.
import type { NodeVolume, Volume } from '#shared/model/data/volume.ts'
import { classifyMount, type HostPathInfo, type MountClass } from '#shared/storage/classifyMount.ts'
import { boundFolderOf, isHostPath, bindOptions } from '#shared/storage/hostPaths.ts'
import { toResolvedPath } from '#shared/storage/pathCoverage.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { mayRunOn, withLiveCopies, type EngineContainer, type ServiceMounts } from '../../storage/index.ts'
import { mergeNestedPaths } from './nestedPaths.ts'
import { findMissingMount } from '#core/state/health/missingMounts.ts'
import type { ClusterData } from '#shared/storage/backup.ts'

type SwarmObjects = Pick<ClusterState, 'services' | 'tasks' | 'nodes' | 'dataFacts'>

export interface DataInstance extends NodeVolume {
  readonly class?: MountClass
  /** Set for a bind mount, and for a volume that binds a folder. */
  readonly hostPath?: string
  /** `hostPath` without symbolic links. Null if it is unknown. */
  readonly realPath?: string | null
  readonly isFile?: boolean
  /** Set for a host path that only standalone containers write to. */
  readonly containers?: readonly EngineContainer[]
  readonly databaseContainers?: string[]
  readonly missingMount?: ClusterData['missingMount']
  /** True if this path needs no backup of its own, because the backup of another mount includes it. */
  readonly isCovered?: boolean
  /** The folders inside `hostPath` whose files need no backup, such as the folder of a dumped database. */
  readonly skipped?: readonly string[]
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
      .filter((node) => tasks.has(node.id) || stopped.some((service) => mayRunOn(service, node)))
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
  readNodes: ReadonlySet<string>,
): DataVolume[] {
  const classified = volumes.map((volume): DataVolume => {
    const on = volume.on.flatMap((instance): DataInstance[] => {
      const hostPath = findHostPath(volume.name, instance)
      const info = found.get(instance.nodeId)?.get(hostPath ?? '')
      const mountClass = classify(volume, instance, state, info)
      const services = info && volume.services.flatMap(({ id }) => state.services.get(id) ?? [])
      const missing =
        services &&
        findMissingMount(
          { path: hostPath ?? '', hostname: instance.hostname, info, services },
          state.dataFacts,
        )
      const result = {
        ...instance,
        // The path keeps the identity of its share, and with it its backups.
        class: mountClass === 'local' && missing?.isShare ? 'shared' : mountClass,
        ...(missing && { missingMount: { message: missing.message, hint: missing.hint } }),
        ...(hostPath !== null && { hostPath, realPath: toResolvedPath(hostPath, info).realPath }),
        ...(info?.kind === 'file' && { isFile: true }),
      }
      if (!isHostPath(volume.name)) return [result]
      // Without a running task, only the path itself shows whether this node has the data.
      const mayExist =
        info === undefined || info.kind === 'unknown' ? volume.on.length === 1 : info.kind !== 'missing'
      return result.class !== 'system' && (instance.users.length > 0 || mayExist || missing) ? [result] : []
    })
    return { ...volume, on }
  })
  return mergeNestedPaths(classified, state).map((each) => withLiveCopies(each, state, readNodes))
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
