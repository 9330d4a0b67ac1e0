// Converts a cluster's metrics into history samples.
import type { ClusterState } from '#core/state/clusterState.ts'
import type { MetricsSnapshot } from '../clusterCollector.ts'
import type { Sample } from './series.ts'

/** Above this task count, only nodes and services are recorded. The history of 100,000 tasks would take 500 MB. */
export const MAX_RECORDED_TASKS = 10_000

const nullsToNaN = (...values: ReadonlyArray<number | null>): number[] => values.map((value) => value ?? NaN)

/** @param since an ISO time. Nodes without a newer reading are skipped. */
export function toSamples(
  { nodes, services, tasks, missing }: MetricsSnapshot,
  state: ClusterState,
  since: string,
): Sample[] {
  const polled = new Set([...nodes, ...missing].map(({ nodeId }) => nodeId))
  const taskCount = services.reduce((sum, { measured }) => sum + measured, 0)
  return [
    ...nodes
      .filter(({ at }) => at > since)
      .map((node): Sample => {
        const { nodeId, cpuPercent, memoryUsed, networkIn, networkOut, diskUsed } = node
        const values = nullsToNaN(cpuPercent, memoryUsed, networkIn, networkOut, diskUsed)
        return { kind: 'node', name: nodeId, owner: '', nodeId: '', values }
      }),
    ...services.flatMap((metrics): Sample[] => {
      const service = state.services.get(metrics.serviceId)
      if (service === undefined || metrics.measured === 0) return []
      // Skip the service if some nodes have not responded yet, because its total would be too low.
      if (metrics.measured < metrics.running && polled.size < state.nodes.size) return []
      const { cpuPercent, memoryUsed, networkIn, networkOut } = metrics
      const values = nullsToNaN(cpuPercent, memoryUsed, networkIn, networkOut)
      return [{ kind: 'service', name: service.name, owner: service.stack ?? '', nodeId: '', values }]
    }),
    ...(taskCount > MAX_RECORDED_TASKS ? [] : [...tasks]).flatMap(
      ({ taskId, serviceId, nodeId, cpuPercent, memoryUsed }): Sample[] => {
        const task = state.tasks.get(taskId)
        const service = state.services.get(serviceId)
        if (task === undefined || service === undefined) return []
        const values = nullsToNaN(cpuPercent, memoryUsed)
        return [{ kind: 'task', name: task.name, owner: service.name, nodeId, values }]
      },
    ),
  ]
}
