// Hooks for the current cluster's metrics. Components that request metrics for the same tasks share one
// stream.
import { useApi } from './ApiProvider.tsx'
import type { TaskScope } from '#shared/model/metrics.ts'
import { useConnectionId, useLiveValue } from './clusterHooks.ts'
import type { LiveMetrics, MetricsStore } from './metricsStore.ts'

export type { LiveMetrics, TrendPoint } from './metricsStore.ts'

export type ThrottledMetrics = MetricsStore['throttled']

const useMetricsStore = (tasksOf: TaskScope | null): MetricsStore =>
  useApi().metrics(useConnectionId(), tasksOf)

/**
 * Returns the metrics of all nodes and services, and of the tasks that `tasksOf` selects. The component
 * re-renders with every sample, about every 5 s.
 */
export const useMetrics = (tasksOf: TaskScope | null = null): LiveMetrics =>
  useLiveValue(useMetricsStore(tasksOf))

/**
 * Returns metrics for sorting tables. They update at most every 10 s, so that rows do not jump. An update
 * does not re-render the calling component.
 */
export const useThrottledMetrics = (tasksOf: TaskScope | null = null): ThrottledMetrics =>
  useMetricsStore(tasksOf).throttled
