// Simulates an autoscaling rule against the recorded metrics of its service.
import type { ByLoad, LoadPreview } from '#shared/state/automation.ts'
import type { Charts } from '../metrics/index.ts'
import { simulateScaling } from './autoscaler.ts'

/** The maximum number of data points in the preview dialog's chart. */
const MAX_POINTS = 300

/**
 * @param history the recorded metrics. For each metric, the first series is the total of all tasks.
 * @param taskLimit the CPU or memory limit of one task, in the same unit as `history`. Null if no task has
 * been measured.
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
  const percents = times.map((_, index) => {
    const value = used[index] ?? null
    return value === null || !taskLimit ? null : (100 * value) / taskLimit
  })
  // Start with the replica count that the first sample needs, as if the rule had already been active.
  const first = Math.ceil((percents.find((percent) => percent !== null) ?? 0) / when.target)
  const initialReplicas = Math.min(when.max, Math.max(when.min, first))
  const replicas = simulateScaling(
    when,
    times.map((at, index) => ({ at, percent: percents[index] ?? null })),
    initialReplicas,
  )
  const step = Math.ceil(times.length / MAX_POINTS)
  const sampleIndexes = times.flatMap((_, index) => (index % step === 0 ? [index] : []))
  // Reduce each group of `step` samples to its maximum, so that peaks remain visible.
  const highest = (values: readonly (number | null)[], index: number): number | null => {
    const measuredValues = values.slice(index, index + step).flatMap((value) => value ?? [])
    return measuredValues.length === 0 ? null : Math.max(...measuredValues)
  }
  return {
    times: sampleIndexes.map((index) => times[index] ?? 0),
    needed: sampleIndexes.map((index) => {
      const percent = highest(percents, index)
      return percent === null ? null : percent / when.target
    }),
    replicas: sampleIndexes.map((index) => highest(replicas, index) ?? initialReplicas),
  }
}
