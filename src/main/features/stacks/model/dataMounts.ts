// Finds the local data that services mount, the nodes that have it, and the services that share it.
import {
  classifyMount,
  hostPathOf,
  isConfigFile,
  isNetworkFileSystem,
  type MountFacts,
} from '#shared/storage/classifyMount.ts'
import { isInFolder } from '#shared/storage/hostPaths.ts'
import { recordOf, type Json } from '#shared/util/json.ts'
import { toMountFacts } from '#core/state/records/mountsRecord.ts'
import { readCleanMounts } from '../../services/index.ts'
import type { NodeInspection } from './inspectNodes.ts'

type NodeData = Pick<NodeInspection, 'volumes' | 'hostPaths'>

export interface DataMount extends MountFacts {
  /** The host path if the mount has one, and otherwise the volume's name. */
  readonly location: string
  readonly isWritten: boolean
}

/** @param found without it, host paths and external volumes count as local */
export function findLocalMounts(spec: Json, found: NodeData = { volumes: new Map() }): DataMount[] {
  const nodeIds = [...new Set([...found.volumes.keys(), ...(found.hostPaths?.keys() ?? [])])]
  return readCleanMounts(spec).flatMap((each) => {
    const facts = toMountFacts(each)
    if (classifyMount(facts, recordOf(spec['Labels'])) !== 'local') return []
    const mount = { ...facts, location: hostPathOf(facts) ?? facts.source, isWritten: !each.ReadOnly }
    const copies = nodeIds.map((id) => findCopy(mount, id, found))
    // A share is no protection if a task can start on a local copy on another node.
    const hasLocalCopy = copies.some((copy) => ['data', 'empty', 'file'].includes(copy))
    return copies.includes('notLocal') && !hasLocalCopy ? [] : mount
  })
}

export type Copy = 'data' | 'empty' | 'file' | 'notLocal' | 'missing' | 'unknown'

/** Classifies the mount's volume or host path on one node. A volume counts as data even if it is empty. */
export function findCopy(mount: DataMount, nodeId: string, { volumes, hostPaths }: NodeData): Copy {
  const path = hostPathOf(mount)
  if (path === null) {
    const options = volumes.get(nodeId)?.find(({ name }) => name === mount.source)?.options
    if (options === undefined) return volumes.has(nodeId) ? 'missing' : 'unknown'
    const volume = { ...mount, driver: options['driver'], options }
    const folder = hostPaths?.get(nodeId)?.get(hostPathOf(volume) ?? '')
    return classifyMount(volume, {}, folder) === 'local' ? 'data' : 'notLocal'
  }
  const info = hostPaths?.get(nodeId)?.get(path)
  if (info === undefined) return 'unknown'
  if (info.kind === 'special' || classifyMount(mount, {}, info) !== 'local') return 'notLocal'
  if (isNetworkFileSystem(info.unmounted?.type)) return 'notLocal'
  if (info.unmounted !== undefined) return 'unknown'
  if (info.kind === 'file' && !isConfigFile(info)) return 'data'
  return info.kind === 'folder' ? (info.hasContent ? 'data' : 'empty') : info.kind
}

export const overlaps = (one: string, other: string): boolean =>
  isInFolder(one, other) || isInFolder(other, one)

/** Groups the services in which one writes data that another mounts, directly or through other services. */
export function groupByData<T extends { readonly mounts: readonly DataMount[] }>(
  services: readonly T[],
): T[][] {
  const sharesData = (one: T, other: T): boolean =>
    one.mounts.some((a) =>
      other.mounts.some((b) => (a.isWritten || b.isWritten) && overlaps(a.location, b.location)),
    )
  let groups: T[][] = []
  for (const service of services.filter(({ mounts }) => mounts.length > 0)) {
    const joined = groups.filter((group) => group.some((each) => sharesData(each, service)))
    groups = [...groups.filter((group) => !joined.includes(group)), [...joined.flat(), service]]
  }
  return groups
}

export const isGlobal = (spec: Json): boolean =>
  Object.keys(recordOf(spec['Mode'])).some((mode) => mode.startsWith('Global'))
