// History resolutions: 10 seconds for an hour, 1 minute for two days, and 15 minutes for a month.
import type { MetricsRange } from '../../../../shared/model/metrics.ts'

const second = 1000
const minute = 60 * second
const hour = 60 * minute
const day = 24 * hour

export interface Grain {
  /** Each value is the mean over this interval. */
  readonly slotMs: number
  /** The number of values per measure in one block. */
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

/** `lately` and `week` are for testing alert rules. They use the full resolution to catch short peaks. */
export type PastRange = MetricsRange | 'lately' | 'week'

/** For each range: its length, the step between points, and its resolutions. A coarser resolution fills gaps. */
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
