import type { Handlers } from '../../../shared/contract/index.ts'
import type { ClusterFigures, TasksOf } from '../../../shared/model/metrics.ts'
import type { Measured } from './clusterMeter.ts'
import type { Metrics } from './metrics.ts'

const withTasks = ({ tasksOf, ...figures }: Measured, of: TasksOf | null): ClusterFigures => ({
  ...figures,
  tasks: of === null ? [] : tasksOf(of),
})

export function metricsHandlers(metrics: Metrics): Handlers['metrics'] {
  return {
    async *watch({ connectionId, tasksOf }, { signal }) {
      for await (const figures of metrics.watch(connectionId, signal)) yield withTasks(figures, tasksOf)
    },
    now: async ({ connectionId, tasksOf }, { signal }) =>
      withTasks(await metrics.now(connectionId, signal), tasksOf),
    history: ({ connectionId, subject, range }, { signal }) =>
      metrics.history(connectionId, subject, range, signal),
  }
}
