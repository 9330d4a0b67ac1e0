// Asks the nodes what is behind a service's mounts. The spec does not show the options of an external volume,
// or the file system of a host path.
import {
  classifyMount,
  hostPathOf,
  type HostPathInfo,
  type MountFacts,
  isAmbiguousFileSystem,
  suggestsShare,
} from '#shared/storage/classifyMount.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { ServiceSpec } from '#shared/services/dockerSpec.ts'
import type { VolumesByNode } from '#core/actions/actionTools.ts'
import { inspectHostPaths } from '#core/hosts/inspectHostPaths.ts'
import { toMountFacts, type Mounts } from '#core/state/records/mountsRecord.ts'
import type { PreflightContext } from '../check.ts'
import { summarizeSpec } from '../../services/index.ts'

/** A mount whose data stays on its node. */
export interface LocalData {
  /** A volume name or a host path. */
  readonly source: string
  /** Null for a plain volume. */
  readonly path: string | null
  /** Explains why leaving the data behind may be harmless. If it is set, a change is not refused. */
  readonly doubt?: string
  readonly isPossiblyShared?: boolean
}

export interface NodeReader {
  /** The connected manager. If it has a share at a path, a node that does not respond is assumed to have it too. */
  readonly managerId?: string | undefined
  /**
   * Looks up volumes by name on each node. Nodes that do not respond are missing from the result.
   * @param nodeIds the nodes to query. Defaults to all nodes.
   */
  readonly readVolumes: (names: readonly string[], nodeIds?: readonly string[]) => Promise<VolumesByNode>
  /** Returns undefined if the node cannot be reached. */
  readonly readHostPath: (
    nodeId: string,
    path: string,
    withContent?: boolean,
  ) => Promise<HostPathInfo | undefined>
}

export const MAX_INSPECTED_NODES = 20
const CONNECT_TIMEOUT_MS = 10_000

/** The writable mounts that hold data, whether it is local or shared. */
export const dataMounts = (mounts: Mounts): Mounts =>
  mounts.filter((mount) => !mount.ReadOnly && classifyMount(toMountFacts(mount)) !== 'system')

export const toLocalData = (mount: Mounts[number]): LocalData => ({
  source: mount.Source,
  path: hostPathOf(toMountFacts(mount)),
})

/**
 * Returns the mounts that hold local data on any of the nodes.
 * @param spec provides the labels and the image
 */
export async function inspectLocalData(
  mounts: Mounts,
  spec: ServiceSpec,
  nodeIds: readonly string[],
  { readVolumes, readHostPath, managerId }: NodeReader,
): Promise<LocalData[]> {
  const inspected = nodeIds.slice(0, MAX_INSPECTED_NODES)
  const names = mounts.flatMap(({ Type, Source }) => (Type === 'volume' ? Source : []))
  const volumes: VolumesByNode = names.length === 0 ? new Map() : await readVolumes(names, inspected)
  const inspect = async (mount: Mounts[number]): Promise<LocalData[]> => {
    const declared = toMountFacts(mount)
    const existing = inspected.flatMap((nodeId) => {
      const options = volumes.get(nodeId)?.find(({ name }) => name === mount.Source)?.options
      return options === undefined
        ? []
        : { nodeId, facts: { ...declared, driver: options['driver'], options } }
    })
    const copies = existing.length > 0 ? existing : inspected.map((nodeId) => ({ nodeId, facts: declared }))
    const local = (await Promise.all(copies.map(({ nodeId, facts }) => inspectOn(nodeId, facts)))).flat()
    return local.toSorted((a, b) => rankDoubt(a) - rankDoubt(b)).slice(0, 1)
  }
  const readPath = async (nodeId: string, path: string): Promise<HostPathInfo | undefined> => {
    const info = await readHostPath(nodeId, path)
    if (info?.fileSystem || !managerId) return info
    const onManager = await readHostPath(managerId, path)
    return suggestsShare(onManager) ? onManager : info
  }
  const { logsAndCaches = [] } = summarizeSpec(spec)
  const inspectOn = async (nodeId: string, facts: MountFacts): Promise<LocalData[]> => {
    const path = hostPathOf(facts)
    const info = path === null ? undefined : await readPath(nodeId, path)
    if (classifyMount(facts, spec.Labels ?? {}, info) !== 'local') return []
    const { source, target } = facts
    if (isAmbiguousFileSystem(info?.fileSystem)) {
      const doubt = `${path} is on a ${info?.fileSystem} file system, which the nodes may or may not share.`
      return [{ source, path, doubt, isPossiblyShared: true }]
    }
    if (logsAndCaches.includes(source))
      return [{ source, path, doubt: `${target} usually holds only logs or cached files.` }]
    const doubt = path === null ? null : explainDoubt(path, info)
    return [{ source, path, ...(doubt !== null && { doubt }) }]
  }
  return (await Promise.all(mounts.map(inspect))).flat()
}

const rankDoubt = ({ doubt, isPossiblyShared }: LocalData): number => (isPossiblyShared ? 2 : doubt ? 1 : 0)

function explainDoubt(path: string, info: HostPathInfo | undefined): string | null {
  if (!info?.fileSystem) return `Swarmdeck could not check whether the nodes share ${path}.`
  // A single file is usually configuration that was mounted without `:ro`.
  if (info.kind === 'file') return `The file ${path} is not copied to other nodes.`
  return info.kind === 'missing' && !path.includes('{{') ? `${path} no longer exists on that node.` : null
}

/**
 * Reads all of `mounts` at the first request for a node, so that a drain needs one command and not one for each
 * service. For a node that is down, returns the last result of the background check.
 */
export function createHostPathReader(
  mounts: Mounts,
  { nodeHost, state, signal, isViewer }: Pick<PreflightContext, 'nodeHost' | 'state' | 'signal' | 'isViewer'>,
): NodeReader['readHostPath'] {
  const declared = new Set(mounts.flatMap((mount) => toLocalData(mount).path ?? []))
  const results = new Map<string, Promise<ReadonlyMap<string, HostPathInfo> | null>>()
  const read = async (nodeId: string, paths: readonly string[], withContent = false) => {
    if (state.nodes.get(nodeId)?.state !== 'ready') return null
    if (isViewer && paths.some((path) => !declared.has(path))) return null
    try {
      const host = await nodeHost(nodeId, withTimeout(signal, CONNECT_TIMEOUT_MS))
      return await inspectHostPaths(host, paths, signal, { withContent })
    } catch {
      signal.throwIfAborted()
      return null
    }
  }
  return async (nodeId, path, withContent = false) => {
    if (withContent) return (await read(nodeId, [path], true))?.get(path)
    const key = declared.has(path) ? nodeId : `${nodeId} ${path}`
    const result = results.get(key) ?? read(nodeId, declared.has(path) ? [...declared] : [path])
    results.set(key, result)
    const info = (await result)?.get(path)
    return info?.fileSystem ? info : (state.dataFacts?.hostPaths.get(nodeId)?.get(path) ?? info)
  }
}
