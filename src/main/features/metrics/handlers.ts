import type { Handlers } from '#shared/contract/index.ts'
import type { ClusterMetrics, TaskScope } from '#shared/model/metrics.ts'
import type { MetricsSnapshot } from './clusterCollector.ts'
import type { Metrics } from './metrics.ts'

const withTasks = ({ tasksOf, ...snapshot }: MetricsSnapshot, scope: TaskScope | null): ClusterMetrics => ({
  ...snapshot,
  tasks: scope === null ? [] : tasksOf(scope),
})

export function metricsHandlers(metrics: Metrics): Handlers['metrics'] {
  return {
    async *watch({ connectionId, tasksOf }, { signal }) {
      for await (const snapshot of metrics.watch(connectionId, signal)) yield withTasks(snapshot, tasksOf)
    },
    now: async ({ connectionId, tasksOf }, { signal }) =>
      withTasks(await metrics.now(connectionId, signal), tasksOf),
    history: ({ connectionId, subject, range }, { signal }) =>
      metrics.history(connectionId, subject, range, signal),
  }
}
