import { useQuery } from '@tanstack/react-query'
import type { MetricsHistory, MetricsSubject } from '../../../shared/model/metrics.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import { useConnectionId } from '../../api/clusterHooks.ts'
import { metricsQuery } from '../../api/queries.ts'
import type { LiveMetrics } from '../../api/useMetrics.ts'

/** Reads the last 15 minutes once. A sparkline continues them with the live metrics. */
export const useRecordedTrend = (subject: MetricsSubject, live: LiveMetrics): MetricsHistory | undefined =>
  useQuery({
    ...metricsQuery(useClient(), useConnectionId(), subject, '15m'),
    // Request the history only after the first live metrics have arrived. The sparkline needs both, and the
    // page's other requests are more urgent.
    enabled: live.at !== null,
    refetchInterval: false,
    staleTime: 60_000,
  }).data
