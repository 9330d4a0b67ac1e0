// Finds what an in-place restore of a host path affects. Mounts can overlap, so other services may use a part of it.
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { classifyMount } from '#shared/storage/classifyMount.ts'
import { boundFolderOf, isHostPath, isInFolder, bindOptions } from '#shared/storage/hostPaths.ts'
import { meetsConstraints } from '#shared/swarm/constraintMatch.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import { inspectHostPaths } from '#core/hosts/inspectHostPaths.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import {
  findOverlapping,
  groupByVolume,
  listBoundVolumes,
  listNodeContainers,
  type VolumeInstance,
  listVolumeContainers,
  type PathToKeep,
  type ServiceMounts,
  type VolumeUsage,
  withLiveNodes,
} from '../../storage/index.ts'
import type { StoredBackup } from '../backupTypes.ts'
import { listWrittenPaths } from '../inventory/containerData.ts'
import { assertMounted } from '#core/state/health/missingMounts.ts'
import { isScratch } from '#core/containers/scratchContainers.ts'

type Context = Pick<ActionContext, 'tools' | 'signal'> & {
  readonly state: ClusterState
  readonly mounts: ServiceMounts
}

/**
 * A restore creates a missing path, so every ready node may have it. Throws unless a service mounts the path: a
 * manifest is not encrypted, so it must not be able to name any path on a node.
 */
export function listHostPathInstances(path: string, { state, mounts }: Context): VolumeUsage {
  if (!mounts.has(path))
    throw new AppError('input.invalid', `No service mounts ${path}.`, {
      field: 'into',
      hint: 'Deploy the service or create the container first, or restore into a new volume.',
    })
  const { ready = [], other = [] } = Object.groupBy(state.nodes.values(), (node) =>
    node.state === 'ready' ? 'ready' : 'other',
  )
  const usage = {
    services: mounts.get(path) ?? [],
    instances: ready.map((node) => ({ node, ...bindOptions(path), holders: [] })),
    unreachable: other.map((node) => ({
      node,
      error: new AppError('engine.conflict', `${node.hostname} is down.`),
    })),
  }
  return withLiveNodes(path, usage, state)
}

/**
 * Finds the folder that a backup of a standalone container came from, if such a container still mounts it. A service
 * on another node can have different data at the same path.
 */
export async function findContainerFolder(
  path: string,
  backup: Pick<StoredBackup, 'node' | 'service'>,
  { state, tools, signal }: Omit<Context, 'mounts'>,
): Promise<VolumeInstance | null> {
  if (!isHostPath(path) || backup.service !== null) return null
  const [node, namesake] = [...state.nodes.values()].filter(
    (each) => each.hostname === backup.node && each.state === 'ready',
  )
  if (node === undefined || namesake !== undefined) return null
  const containers = await listNodeContainers(
    await (await tools.nodeHost(node.id, signal)).engine(signal),
    signal,
  )
  return containers.flatMap(listWrittenPaths).includes(path)
    ? { node, ...bindOptions(path), holders: [] }
    : null
}

interface HostPathRestore {
  /** The bind mount's path, or the name of the volume that binds `path`. */
  readonly source: string
  readonly path: string
  readonly node: SwarmNode
  readonly backup: StoredBackup
}

/**
 * @returns as `mounts`, the mounts whose services must stop, and as `containers`, the standalone containers that write
 * to the path
 */
export async function findHostPathUsers({ source, path, node, backup }: HostPathRestore, context: Context) {
  const { state, tools, signal } = context
  const host = await tools.nodeHost(node.id, signal)
  const engine = await host.engine(signal)
  const [found, boundVolumes] = await Promise.all([
    inspectHostPaths(host, [path], signal),
    listBoundVolumes(engine, signal),
  ])
  const classes = [{ target: '/', id: '' }, ...(context.mounts.get(source) ?? [])].map(({ id, target }) =>
    classifyMount({ type: 'bind', source: path, target }, state.services.get(id)?.labels, found.get(path)),
  )
  if (classes.includes('system'))
    throw new AppError('input.invalid', `${path} belongs to the system, so Swarmdeck does not write to it.`, {
      field: 'into',
      hint: 'Restore into a new volume.',
    })
  const services = (context.mounts.get(source) ?? []).flatMap(({ id }) => state.services.get(id) ?? [])
  assertMounted({ path, hostname: node.hostname, info: found.get(path), services }, state.dataFacts)
  const isShared = classes.includes('shared')

  const tasks = Map.groupBy(
    [...state.tasks.values()].filter(({ phase }) => phase === 'running'),
    ({ serviceId }) => serviceId,
  )
  const nodeIdsOf = (id: string): string[] => (tasks.get(id) ?? []).flatMap(({ nodeId }) => nodeId ?? [])
  const isAffected = ({ id }: { readonly id: string }): boolean =>
    isShared ||
    (tasks.has(id)
      ? nodeIdsOf(id).includes(node.id)
      : meetsConstraints(node, state.services.get(id)?.constraints ?? []))
  const affected = [...findOverlapping(path, context.mounts, boundVolumes)].flatMap(([volume, all]) =>
    all.filter(isAffected).map((by) => ({ volume, by })),
  )
  const { readers = [], stopped = [] } = Object.groupBy(affected, ({ by }) =>
    state.services.get(by.id)?.mode.kind !== 'replicated' &&
    affected.every((each) => each.by.id !== by.id || each.by.readOnly)
      ? 'readers'
      : 'stopped',
  )

  const nodeIds = new Set([node.id, ...(isShared ? stopped.flatMap(({ by }) => nodeIdsOf(by.id)) : [])])
  const containers: string[] = []
  // This fails for an unreachable node, on which Swarmdeck could not verify that the tasks have stopped.
  for (const id of nodeIds) {
    const nodeEngine = await (await tools.nodeHost(id, signal)).engine(signal)
    for (const each of await listVolumeContainers(nodeEngine, path, signal))
      if (each.running && !each.task && each.readOnly !== true && !isScratch(each))
        containers.push(`${each.name} on ${state.nodes.get(id)?.hostname ?? id}`)
  }

  // A service does not start if its mount is missing, so a mount inside the folder stays if the backup lacks it.
  const excluded = backup.hostPath?.excluded ?? []
  const nested = affected.flatMap(({ volume, by }): PathToKeep[] => {
    const inner = isHostPath(volume)
      ? volume
      : (boundVolumes.get(volume) ?? boundFolderOf('local', by.options) ?? path)
    if (inner === path || !isInFolder(inner, path)) return []
    return [{ path: inner.slice(path.length + 1), ifMissing: backup.kind === 'volume' }]
  })
  const keep = [...excluded, ...nested].filter(
    (each, index, all) =>
      all.findIndex((other) => other.path === each.path) === index &&
      !excluded.some((other) => other.path !== each.path && isInFolder(each.path, other.path)),
  )
  return {
    mounts: groupByVolume(stopped),
    containers,
    readers: [...new Set(readers.map(({ by }) => by.name))],
    hostPath: { path, keep },
    share: isShared ? { address: path, volume: bindOptions(path) } : null,
    mounted: [...nodeIds].map((nodeId) => ({ nodeId, volume: path })),
  }
}
