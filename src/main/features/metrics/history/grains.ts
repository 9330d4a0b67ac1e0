// How finely the past is kept: the last hour by ten seconds, two days by the minute, a month by the quarter of an hour.
import type { MetricsRange } from '../../../../shared/model/metrics.ts'

const second = 1000
const minute = 60 * second
const hour = 60 * minute
const day = 24 * hour

export interface Grain {
  /** Each value is the mean over so many milliseconds. */
  readonly slotMs: number
  /** Values of a measure in one block. */
  readonly slots: number
  readonly keptMs: number
  /** Whether it is written to the file. */
  readonly lasting: boolean
}

export const grains = [
  { slotMs: 10 * second, slots: 60, keptMs: hour, lasting: false },
  { slotMs: minute, slots: 60, keptMs: 2 * day, lasting: true },
  { slotMs: 15 * minute, slots: 96, keptMs: 31 * day, lasting: true },
] as const satisfies readonly Grain[]

export const blockMs = ({ slotMs, slots }: Grain): number => slotMs * slots

/** What a chart shows; or what alert rules are tried on, as finely as it is kept, because they look for short peaks. */
export type PastRange = MetricsRange | 'lately' | 'week'

/** Which grain a range is read from, the next coarser one where that has gaps, and how far its points lie apart. */
export const ranges: Readonly<
  Record<PastRange, { readonly ms: number; readonly stepMs: number; readonly grains: readonly number[] }>
> = {
  '15m': { ms: 15 * minute, stepMs: 10 * second, grains: [0, 1] },
  '1h': { ms: hour, stepMs: 10 * second, grains: [0, 1] },
  '24h': { ms: day, stepMs: 5 * minute, grains: [1] },
  '7d': { ms: 7 * day, stepMs: 30 * minute, grains: [2] },
  '30d': { ms: 30 * day, stepMs: 2 * hour, grains: [2] },
  lately: { ms: 2 * day, stepMs: minute, grains: [1, 2] },
  week: { ms: 7 * day, stepMs: 15 * minute, grains: [2] },
}
