// Hooks for the current cluster's metrics. Components that request the same task scope share one stream.
import { useApi } from './ApiProvider.tsx'
import type { TaskScope } from '../../shared/model/metrics.ts'
import { useConnectionId, useLiveValue } from './cluster.ts'
import type { LiveMetrics, MetricsStore } from './metricsStore.ts'

export type { LiveMetrics, TrendPoint } from './metricsStore.ts'

export type ThrottledMetrics = MetricsStore['throttled']

const useMetricsStore = (tasksOf: TaskScope | null): MetricsStore =>
  useApi().metrics(useConnectionId(), tasksOf)

/** Node and service metrics, plus the task metrics for `tasksOf`. Re-renders with every sample, about every 5 s. */
export const useMetrics = (tasksOf: TaskScope | null = null): LiveMetrics =>
  useLiveValue(useMetricsStore(tasksOf))

/** For sorting tables. Updates at most every 10 s so that rows do not jump, and does not re-render the caller. */
export const useThrottledMetrics = (tasksOf: TaskScope | null = null): ThrottledMetrics =>
  useMetricsStore(tasksOf).throttled
