// Converts a cluster's metrics into history samples.
import type { ClusterState } from '../../../core/state/clusterState.ts'
import type { Measured } from '../clusterMeter.ts'
import type { Sample } from './lines.ts'

/** Larger clusters record only nodes and services, because the history of 100,000 tasks takes 500 MB. */
export const mostRecordedTasks = 10_000

const known = (...values: ReadonlyArray<number | null>): number[] => values.map((value) => value ?? NaN)

/** @param since an ISO time. Nodes without a newer reading are skipped. */
export function samplesOf(
  { nodes, services, tasks, missing }: Measured,
  picture: ClusterState,
  since: string,
): Sample[] {
  const asked = new Set([...nodes, ...missing].map(({ nodeId }) => nodeId))
  const taskCount = services.reduce((sum, { measured }) => sum + measured, 0)
  return [
    ...nodes
      .filter(({ at }) => at > since)
      .map((node): Sample => {
        const { nodeId, cpuPercent, memoryUsed, networkIn, networkOut, diskUsed } = node
        const values = known(cpuPercent, memoryUsed, networkIn, networkOut, diskUsed)
        return { kind: 'node', name: nodeId, owner: '', nodeId: '', values }
      }),
    ...services.flatMap((figures): Sample[] => {
      const service = picture.services.get(figures.serviceId)
      if (service === undefined || figures.measured === 0) return []
      // Some nodes have not responded yet, so the service's total would be too low.
      if (figures.measured < figures.running && asked.size < picture.nodes.size) return []
      const { cpuPercent, memoryUsed, networkIn, networkOut } = figures
      const values = known(cpuPercent, memoryUsed, networkIn, networkOut)
      return [{ kind: 'service', name: service.name, owner: service.stack ?? '', nodeId: '', values }]
    }),
    ...(taskCount > mostRecordedTasks ? [] : [...tasks]).flatMap(
      ({ taskId, serviceId, nodeId, cpuPercent, memoryUsed }): Sample[] => {
        const task = picture.tasks.get(taskId)
        const service = picture.services.get(serviceId)
        if (task === undefined || service === undefined) return []
        const values = known(cpuPercent, memoryUsed)
        return [{ kind: 'task', name: task.name, owner: service.name, nodeId, values }]
      },
    ),
  ]
}
