import { getDiskPercent, selectFullerDisk } from '#shared/state/diskPercent.ts'
import type { TaskMetrics } from '#shared/model/metrics.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { memoize } from '#shared/util/memoize.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import type { MetricsSnapshot } from '../metrics/index.ts'

export const MAX_METRICS_AGE_MS = 3 * 60_000

/**
 * Returns the resource usage of a node or service as a percentage of its limit, or null if unknown. For a
 * service, the busiest task is used.
 */
export type UsageLookup = (id: string, metric: 'cpu' | 'memory' | 'disk' | 'throttled') => number | null

export function createUsageLookup(
  {
    metrics,
    state: { nodes, services },
  }: { readonly metrics: MetricsSnapshot | null; readonly state: ClusterState },
  now: number,
): UsageLookup {
  const byNode = new Map((metrics?.nodes ?? []).map((node) => [node.nodeId, node]))
  const isFresh = (at: string | undefined): boolean =>
    at !== undefined && now - Date.parse(at) <= MAX_METRICS_AGE_MS
  return (id, metric) => {
    if (nodes.has(id)) {
      const node = byNode.get(id)
      // Ignore the metrics of a node that is down, because they are out of date.
      if (node === undefined || !isFresh(node.at) || nodes.get(id)?.state !== 'ready') return null
      if (metric === 'cpu') return node.cpuPercent
      return metric === 'memory'
        ? toPercent(node.memoryUsed, node.memoryTotal)
        : getDiskPercent(selectFullerDisk(node))
    }
    if (metrics === null || metric === 'disk' || !isFresh(metrics.at)) return null
    return highestUsage(metrics.tasks, services, nodes)[metric].get(id) ?? null
  }
}

/** The highest usage percentage among each service's tasks, by service id. */
const highestUsage = memoize(
  (tasks: MetricsSnapshot['tasks'], services: ClusterState['services'], nodes: ClusterState['nodes']) => {
    const highest = {
      cpu: new Map<string, number>(),
      memory: new Map<string, number>(),
      throttled: new Map<string, number>(),
    }
    for (const task of tasks) {
      const service = services.get(task.serviceId)
      if (service === undefined) continue
      for (const metric of ['cpu', 'memory', 'throttled'] as const) {
        const usage =
          metric === 'throttled'
            ? (task.throttledPercent ?? 0)
            : getTaskUsagePercent(service, task, nodes, metric)
        if (usage !== null && usage > (highest[metric].get(service.id) ?? -1))
          highest[metric].set(service.id, usage)
      }
    }
    return highest
  },
)

/** Returns usage as a percentage of the task's limit, or of the node's capacity if the task has no limit. */
export function getTaskUsagePercent(
  { cpuLimit }: Pick<Service, 'cpuLimit'>,
  task: TaskMetrics,
  nodes: ClusterState['nodes'],
  metric: 'cpu' | 'memory',
): number | null {
  const node = nodes.get(task.nodeId)
  return metric === 'cpu'
    ? toPercent(task.cpuPercent, (cpuLimit || (node?.nanoCpus ?? 0)) / 1e7)
    : toPercent(task.memoryUsed, task.memoryLimit ?? node?.memoryBytes ?? null)
}

const toPercent = (usage: number | null, total: number | null): number | null =>
  usage === null || !total ? null : (100 * usage) / total
