// Finds out what a restore would find at a host path. Changes nothing, so previews can use it.
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { HostPathInfo } from '#shared/storage/classifyMount.ts'
import { boundFolderOf, isHostPath } from '#shared/storage/hostPaths.ts'
import { meetsConstraints } from '#shared/swarm/constraintMatch.ts'
import { formatList } from '#core/actions/previewText.ts'
import { inspectHostPaths } from '#core/hosts/inspectHostPaths.ts'
import { isScratch } from '#core/containers/scratchContainers.ts'
import type { StoredBackup } from '../backups/index.ts'
import { inspectVolume, listVolumeContainers, usesPath } from '../storage/index.ts'
import { journalKey } from './rebuildJournal.ts'
import type { PlanContext } from './rebuildTools.ts'

export interface RestoredHostPath {
  readonly path: string
  /** A shared folder is restored only if it is empty. */
  readonly isShared: boolean
}

interface HostPathTarget {
  readonly node: SwarmNode
  /** The host path, or the name of the volume that binds it. */
  readonly volume: string
  readonly hostPath: RestoredHostPath
  readonly backup: StoredBackup | undefined
  readonly ignoredUsers?: readonly string[]
}

/** Returns null if the node cannot be reached. */
export async function inspectOnNode(
  node: SwarmNode,
  paths: readonly string[],
  { tools, signal }: PlanContext,
): Promise<ReadonlyMap<string, HostPathInfo> | null> {
  const host = await tools.nodeHost(node.id, signal).catch(() => signal.throwIfAborted())
  return host === undefined ? null : inspectHostPaths(host, paths, signal)
}

/**
 * - `absent`: there is nothing to set aside.
 * - `restored`: an earlier attempt restored this backup to the path.
 * - `occupied`: the path exists or cannot be inspected. A restore sets its content aside.
 * - `inUse`: like `occupied`, but `users` need the content.
 * - `foreign`: the node has a volume of that name that does not bind the path.
 */
export async function readHostPathState(
  target: HostPathTarget,
  context: PlanContext,
): Promise<{ state: 'absent' | 'restored' | 'occupied' | 'inUse' | 'foreign'; users: string }> {
  const { node, volume, hostPath, backup, ignoredUsers = [] } = target
  const { tools, signal } = context
  const host = await tools.nodeHost(node.id, signal)
  const engine = await host.engine(signal)
  const found = isHostPath(volume) ? null : await inspectVolume(engine, volume, signal)
  if (found !== null && boundFolderOf(found.Driver, found.Options) !== hostPath.path)
    return { state: 'foreign', users: '' }
  const { path, isShared } = hostPath
  if (isShared || (await inspectHostPaths(host, [path], signal)).get(path)?.kind === 'missing')
    return { state: 'absent', users: '' }
  const entry = tools.rebuildJournal().read().volumes[journalKey(target)]
  if (entry?.isComplete === true && entry.backup === backup?.sha256) return { state: 'restored', users: '' }
  const services = (await findServicesUsing(path, node, context)).filter(
    (name) => !ignoredUsers.includes(name),
  )
  const isIgnored = (task: string): boolean => ignoredUsers.some((name) => task.startsWith(`${name}.`))
  const containers = (await listVolumeContainers(engine, path, signal)).filter(
    (each) => !isScratch(each) && (!each.task || (each.running && !isIgnored(each.name))),
  )
  const users = services.length > 0 ? services : containers.map(({ name }) => name)
  return { state: users.length > 0 ? 'inUse' : 'occupied', users: formatList(users) }
}

/** A service that runs nowhere counts if it may start on the node. */
async function findServicesUsing(
  path: string,
  node: SwarmNode,
  { tools, signal }: PlanContext,
): Promise<string[]> {
  const { services, tasks } = await tools.clusterState(signal)
  const running = [...tasks.values()].filter(({ phase }) => phase === 'running')
  return [...services.values()].flatMap(({ id, name, constraints, data }) => {
    const { hostPaths, readOnlyPaths = [], boundFolders = {} } = data
    const mounts = [
      ...[...hostPaths, ...Object.values(boundFolders)].map((each) => ({ path: each, readOnly: false })),
      ...readOnlyPaths.map((each) => ({ path: each, readOnly: true })),
    ]
    if (!mounts.some((mount) => usesPath(path, mount))) return []
    const own = running.filter(({ serviceId }) => serviceId === id)
    const isHere =
      own.length === 0 ? meetsConstraints(node, constraints) : own.some(({ nodeId }) => nodeId === node.id)
    return isHere ? name : []
  })
}
