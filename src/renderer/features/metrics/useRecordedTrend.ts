import { useQuery } from '@tanstack/react-query'
import type { MetricsHistory, MetricsSubject } from '#shared/model/metrics.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useConnectionId } from '#api/clusterHooks.ts'
import { metricsQuery } from '#api/queries.ts'
import { TREND_WINDOW_MS } from '#api/metricsStore.ts'
import type { LiveMetrics } from '#api/useMetrics.ts'
import type { SparklineProps } from '#ui/chart/Sparkline.tsx'

/** Reads the last 15 minutes. A sparkline continues them with the live metrics. */
export const useRecordedTrend = (subject: MetricsSubject, live: LiveMetrics): MetricsHistory | undefined =>
  useQuery({
    ...metricsQuery(useClient(), useConnectionId(), subject, '15m'),
    // Request the history only after the first live metrics have arrived. The sparkline needs both, and the
    // page's other requests are more urgent.
    enabled: live.at !== null,
    refetchInterval: false,
    // A hidden window receives no live metrics.
    refetchOnWindowFocus: true,
    staleTime: 60_000,
  }).data

/** While no page shows metrics, they are recorded only once a minute. */
const MAX_STEP_MS = 90_000

/** Returns a sparkline's points. The recorded samples also fill the times that the user spent on other pages. */
export function toSparkline(
  samples: ReadonlyArray<{ readonly at: number; readonly value: number | null }>,
  { at: now, paceMs }: LiveMetrics,
  scale: (values: readonly number[]) => number,
): Pick<SparklineProps, 'points' | 'maxStep'> {
  const from = (now ?? 0) - TREND_WINDOW_MS
  const known = samples
    .flatMap(({ at, value }) => (value === null || at < from ? [] : { at, value }))
    .sort((a, b) => a.at - b.at)
  const max = scale(known.map(({ value }) => value))
  return {
    points: known.map(({ at, value }) => ({ x: (at - from) / TREND_WINDOW_MS, y: value / max })),
    maxStep: Math.max(MAX_STEP_MS, 2.5 * paceMs) / TREND_WINDOW_MS,
  }
}
