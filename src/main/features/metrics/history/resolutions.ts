// Defines the resolutions of the metrics history. 10-second samples are kept for an hour, 1-minute samples
// for two days, and 15-minute samples for a month. After that, a node keeps each day's highest 15-minute sample.
import type { MetricsRange } from '#shared/model/metrics.ts'
import { DAY_MS, HOUR_MS, MINUTE_MS, SECOND_MS } from '#shared/util/unitSizes.ts'

export interface Resolution {
  /** Each value is the mean over this interval, except for `PEAK_GRAIN`. */
  readonly slotMs: number
  /** The number of values that one block stores for each metric. */
  readonly slots: number
  readonly keptMs: number
  /** Whether data at this resolution is saved to disk. */
  readonly isPersistent: boolean
}

export const resolutions = [
  { slotMs: 10 * SECOND_MS, slots: 60, keptMs: HOUR_MS, isPersistent: false },
  { slotMs: MINUTE_MS, slots: 60, keptMs: 2 * DAY_MS, isPersistent: true },
  { slotMs: 15 * MINUTE_MS, slots: 96, keptMs: 31 * DAY_MS, isPersistent: true },
  { slotMs: DAY_MS, slots: 1, keptMs: 400 * DAY_MS, isPersistent: true },
] as const satisfies readonly Resolution[]

/** A block of 15-minute samples covers one day, so it becomes one block of peaks. */
export const DAY_GRAIN = 2
export const PEAK_GRAIN = 3

export const blockMs = ({ slotMs, slots }: Resolution): number => slotMs * slots

/**
 * `twoDays` and `week` are used to preview alert rules. They use the finest stored resolution, so
 * that short peaks are not averaged away.
 */
export type HistoryRange = MetricsRange | 'twoDays' | 'week'

/**
 * Defines the duration, the interval between points, and the resolutions of each range. If a resolution has
 * no data for a point, a coarser resolution is used.
 */
export const ranges: Readonly<
  Record<
    HistoryRange,
    { readonly ms: number; readonly stepMs: number; readonly resolutions: readonly number[] }
  >
> = {
  '15m': { ms: 15 * MINUTE_MS, stepMs: 10 * SECOND_MS, resolutions: [0, 1] },
  '1h': { ms: HOUR_MS, stepMs: 10 * SECOND_MS, resolutions: [0, 1] },
  '24h': { ms: DAY_MS, stepMs: 5 * MINUTE_MS, resolutions: [1] },
  '7d': { ms: 7 * DAY_MS, stepMs: 30 * MINUTE_MS, resolutions: [2] },
  '30d': { ms: 30 * DAY_MS, stepMs: 2 * HOUR_MS, resolutions: [2] },
  '1y': { ms: 365 * DAY_MS, stepMs: DAY_MS, resolutions: [DAY_GRAIN, PEAK_GRAIN] },
  twoDays: { ms: 2 * DAY_MS, stepMs: MINUTE_MS, resolutions: [1, 2] },
  week: { ms: 7 * DAY_MS, stepMs: 15 * MINUTE_MS, resolutions: [2] },
}
