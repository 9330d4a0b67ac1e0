// Simulates an autoscaling rule against the recorded metrics of its service.
import type { ByLoad, LoadPreview } from '../../../shared/model/automation.ts'
import type { Charts } from '../metrics/index.ts'
import { simulateScaling } from './autoscaler.ts'

/** The most data points that fit in the preview dialog's chart. */
const MAX_POINTS = 300

/**
 * @param history the recorded metrics. For each metric, the first series is the total of all tasks.
 * @param taskLimit the limit of one task in the chart's unit, or null if no task has been measured
 */
export function previewLoad(
  when: ByLoad,
  history: Pick<Charts, 'times' | 'cpu' | 'memory'>,
  taskLimit: number | null,
  since: number,
): LoadPreview {
  const from = Math.max(
    0,
    history.times.findIndex((at) => at >= since),
  )
  const times = history.times.slice(from)
  const used = history[when.figure][0]?.values.slice(from) ?? []
  const percents = times.map((_, at) => {
    const value = used[at] ?? null
    return value === null || !taskLimit ? null : (100 * value) / taskLimit
  })
  // Start as if the rule had already been active.
  const first = Math.ceil((percents.find((percent) => percent !== null) ?? 0) / when.target)
  const initialReplicas = Math.min(when.max, Math.max(when.min, first))
  const replicas = simulateScaling(
    when,
    times.map((at, index) => ({ at, percent: percents[index] ?? null })),
    initialReplicas,
  )
  const step = Math.ceil(times.length / MAX_POINTS)
  const sampled = times.flatMap((_, at) => (at % step === 0 ? [at] : []))
  // Downsample by taking the maximum of each step.
  const highest = (values: readonly (number | null)[], at: number): number | null => {
    const known = values.slice(at, at + step).flatMap((value) => value ?? [])
    return known.length === 0 ? null : Math.max(...known)
  }
  return {
    times: sampled.map((at) => times[at] ?? 0),
    needed: sampled.map((at) => {
      const percent = highest(percents, at)
      return percent === null ? null : percent / when.target
    }),
    replicas: sampled.map((at) => highest(replicas, at) ?? initialReplicas),
  }
}
