import { useState } from 'react'
import type { MetricsSubject } from '../../../shared/model/metrics.ts'
import { TREND_WINDOW_MS } from '../../api/metricsStore.ts'
import { useMetrics } from '../../api/useMetrics.ts'
import { Sparkline } from '../../ui/chart/Sparkline.tsx'
import { loadOfServices } from './formatMetrics.ts'
import { useRecordedTrend } from './useRecordedTrend.ts'

/** Keeps the noise of an idle service from filling the chart. In percent of one core. */
const MIN_SCALE_PERCENT = 10
/** While no page shows metrics, they are recorded only once a minute. */
const MAX_STEP_MS = 90_000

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
  const [live, setLive] = useState<ReadonlyArray<{ at: number; cpu: number | null }>>([])
  if (metrics.at !== null && metrics.at !== live.at(-1)?.at) {
    const cpu = loadOfServices(ids, metrics)?.cpuPercent ?? null
    setLive([...live.filter(({ at }) => at >= from), { at: metrics.at, cpu }])
  }
  const earlier = (recorded?.times ?? [])
    .map((at, index) => ({ at, cpu: recorded?.cpu[0]?.values[index] ?? null }))
    .filter(({ at }) => at >= from && at < (live[0]?.at ?? Infinity))
  const points = [...earlier, ...live].flatMap(({ at, cpu }) => (cpu === null ? [] : { at, cpu }))
  const peak = Math.max(MIN_SCALE_PERCENT, ...points.map(({ cpu }) => cpu))
  return (
    <Sparkline
      color={1}
      maxStep={Math.max(MAX_STEP_MS, 2.5 * metrics.paceMs) / TREND_WINDOW_MS}
      points={points.map(({ at, cpu }) => ({ x: (at - from) / TREND_WINDOW_MS, y: cpu / peak }))}
    />
  )
}
