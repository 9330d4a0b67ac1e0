// Records the type, owner and mode of the host paths that services mount, so that a restore can recreate a
// folder that has no backup.
import type { SavedHostPath } from '#shared/state/clusterDefinition.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import { inspectHostPaths } from '#core/hosts/inspectHostPaths.ts'
import { isSystemPath } from '#shared/storage/classifyMount.ts'
import { forEachConcurrent } from '#core/jobs/forEachConcurrent.ts'
import type { SwarmSnapshot } from './readSwarm.ts'
import { createMountReader } from './savedMounts.ts'

const PARALLEL_NODES = 8

/** Reads each path on one node that runs its service. Omits the paths that cannot be read. */
export async function readHostPaths(
  { services, volumes }: Pick<SwarmSnapshot, 'services' | 'volumes'>,
  { tools, signal }: ActionContext,
): Promise<SavedHostPath[]> {
  const { nodes } = await tools.clusterState(signal)
  const readMounts = createMountReader({ volumes, gaps: [] })
  const nodeIdByPath = new Map<string, string>()
  for (const { spec, nodeIds } of services) {
    const nodeId = nodeIds.find((id) => nodes.get(id)?.state === 'ready')
    for (const { path, isLeftOut } of readMounts(spec))
      if (nodeId !== undefined && path !== null && (isLeftOut || !isSystemPath(path)))
        nodeIdByPath.set(path, nodeId)
  }
  const saved: SavedHostPath[] = []
  const byNode = Map.groupBy(nodeIdByPath.keys(), (path) => nodeIdByPath.get(path) ?? '')
  await forEachConcurrent([...byNode], PARALLEL_NODES, async ([nodeId, paths]) => {
    const host = await tools.nodeHost(nodeId, signal).catch(() => signal.throwIfAborted())
    if (host === undefined) return
    for (const [path, { kind, ...info }] of await inspectHostPaths(host, paths, signal))
      if (kind !== 'missing' && kind !== 'unknown') saved.push({ path, nodeId, kind, ...info })
  })
  return saved
}
