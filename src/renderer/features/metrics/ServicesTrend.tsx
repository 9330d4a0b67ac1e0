import { useState } from 'react'
import type { MetricsSubject } from '#shared/model/metrics.ts'
import { TREND_WINDOW_MS } from '#api/metricsStore.ts'
import { useMetrics } from '#api/useMetrics.ts'
import { Sparkline } from '#ui/chart/Sparkline.tsx'
import { loadOfServices } from './formatMetrics.ts'
import { toSparkline, useRecordedTrend } from './useRecordedTrend.ts'

/** Keeps the noise of an idle service from filling the chart. In percent of one core. */
const MIN_SCALE_PERCENT = 10

interface ServicesTrendProps {
  readonly subject: MetricsSubject
  readonly ids: readonly string[]
}

/** The CPU usage of a stack or a service in the last 15 minutes, scaled to its peak. */
export function ServicesTrend({ subject, ids }: ServicesTrendProps) {
  const metrics = useMetrics()
  const recorded = useRecordedTrend(subject, metrics)
  const from = (metrics.at ?? 0) - TREND_WINDOW_MS
  // The metrics store keeps no trends for services, because there can be thousands.
  const [live, setLive] = useState<ReadonlyArray<{ at: number; value: number | null }>>([])
  if (metrics.at !== null && metrics.at !== live.at(-1)?.at) {
    const value = loadOfServices(ids, metrics)?.cpuPercent ?? null
    setLive([...live.filter(({ at }) => at >= from), { at: metrics.at, value }])
  }
  const earlier = (recorded?.times ?? []).map((at, index) => ({
    at,
    value: recorded?.cpu[0]?.values[index] ?? null,
  }))
  const toPeak = (values: readonly number[]) => Math.max(MIN_SCALE_PERCENT, ...values)
  return <Sparkline color={1} {...toSparkline([...earlier, ...live], metrics, toPeak)} />
}
