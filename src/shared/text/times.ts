// Times and durations for messages. `units.ts` has the formats that Docker accepts.
import { HOUR_MS, MINUTE_MS } from '../util/unitSizes.ts'

/** Such as `12 min` or `3 h`. It has no seconds, so that a text does not change with every poll. */
export function formatRoughDuration(ms: number): string {
  const minutes = Math.max(1, Math.round(ms / MINUTE_MS))
  return minutes < 120 ? `${minutes} min` : `${Math.round(ms / HOUR_MS)} h`
}

/** Formats an ISO time in UTC, such as `2026-03-01 14:05 UTC`. */
export const formatUtcTime = (iso: string): string => `${iso.slice(0, 10)} ${iso.slice(11, 16)} UTC`
