import type { LiveMetrics } from '../../api/metrics.ts'
import { formatSeconds } from '../../ui/format.ts'
import { useNowSelector } from '../../ui/useNow.ts'

/**
 * The formatted age of a stale value. Null if it is at most three poll intervals old.
 * @param at the time of the reading by the server's clock, or null for the latest reading
 */
export function useMetricAge(metrics: LiveMetrics, at: string | null): string | null {
  const measuredAt = at === null ? metrics.at : Date.parse(at)
  // The server's clock may differ from the browser's, so measure from when the latest reading arrived.
  const localTime =
    measuredAt === null || metrics.at === null ? null : metrics.receivedAt - (metrics.at - measuredAt)
  return useNowSelector((now) =>
    localTime === null || now - localTime <= 3 * metrics.paceMs
      ? null
      : formatSeconds(roundAgeSeconds(now - localTime)),
  )
}

/** Whole seconds, or whole minutes after the first minute, so that stale values do not rerender every second. */
const roundAgeSeconds = (ms: number): number =>
  ms < 60_000 ? Math.floor(ms / 1000) : Math.floor(ms / 60_000) * 60
