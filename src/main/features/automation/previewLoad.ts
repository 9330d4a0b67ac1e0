// Simulates a load rule against the recorded metrics of its service.
import type { ByLoad, LoadPreview } from '../../../shared/model/automation.ts'
import type { Charts } from '../metrics/index.ts'
import { replay } from './replicasByLoad.ts'

/** More points do not fit in the dialog. */
const mostPoints = 300

/**
 * @param history the first series of each metric is the total of all tasks
 * @param taskLimit the limit of one task in the chart's unit, or null if no task has been measured
 */
export function previewLoad(
  when: ByLoad,
  past: Pick<Charts, 'times' | 'cpu' | 'memory'>,
  most: number | null,
  since: number,
): LoadPreview {
  const from = Math.max(
    0,
    past.times.findIndex((at) => at >= since),
  )
  const times = past.times.slice(from)
  const used = past[when.figure][0]?.values.slice(from) ?? []
  const percents = times.map((_, at) => {
    const value = used[at] ?? null
    return value === null || !most ? null : (100 * value) / most
  })
  // Start as if the rule had already been active.
  const first = Math.ceil((percents.find((percent) => percent !== null) ?? 0) / when.target)
  const begin = Math.min(when.max, Math.max(when.min, first))
  const replicas = replay(
    when,
    times.map((at, index) => ({ at, percent: percents[index] ?? null })),
    begin,
  )
  const step = Math.ceil(times.length / mostPoints)
  const kept = times.flatMap((_, at) => (at % step === 0 ? [at] : []))
  // Downsample by taking the maximum of each step.
  const highest = (values: readonly (number | null)[], at: number): number | null => {
    const known = values.slice(at, at + step).flatMap((value) => value ?? [])
    return known.length === 0 ? null : Math.max(...known)
  }
  return {
    times: kept.map((at) => times[at] ?? 0),
    needed: kept.map((at) => {
      const percent = highest(percents, at)
      return percent === null ? null : percent / when.target
    }),
    replicas: kept.map((at) => highest(replicas, at) ?? begin),
  }
}
