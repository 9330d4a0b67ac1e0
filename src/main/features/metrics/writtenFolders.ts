// Lists the host folders that services write to, because they can be on other disks than Docker's data.
import { needsHostPaths } from '#core/state/health/missingMounts.ts'
import { listLocalSources } from '#core/state/health/dataFacts.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { memoize } from '#shared/util/memoize.ts'

/** By node ID. A stopped service's folder stays on the list, because stopping the service frees no space. */
export const listWrittenFolders = memoize(
  (services: ClusterState['services'], tasks: ClusterState['tasks'], facts: ClusterState['dataFacts']) => {
    const byService = new Map<string, string[]>()
    for (const { id, data: local, declaredData: data = local } of services.values()) {
      const paths = listLocalSources(data).flatMap(({ source, path }) =>
        path !== null && data.written.includes(source) ? path : [],
      )
      if (paths.length > 0) byService.set(id, paths)
    }
    const written = new Set([...byService.values()].flat())
    const byNode = new Map<string, Set<string>>()
    const add = (nodeId: string, path: string) =>
      byNode.set(
        nodeId,
        (byNode.get(nodeId) ?? new Set<string>()).add(
          facts?.hostPaths.get(nodeId)?.get(path)?.realPath ?? path,
        ),
      )
    for (const task of written.size === 0 ? [] : tasks.values()) {
      const service = services.get(task.serviceId)
      if (task.nodeId === null || service === undefined || !needsHostPaths(task, service)) continue
      for (const path of byService.get(service.id) ?? []) add(task.nodeId, path)
    }
    for (const [nodeId, paths] of facts?.hostPaths ?? [])
      for (const path of paths.keys()) if (written.has(path)) add(nodeId, path)
    return byNode
  },
)
