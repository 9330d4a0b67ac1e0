const UNIT_MS = { h: 3_600_000, m: 60_000, s: 1_000 } as const

/**
 * Converts `since` to the fractional Unix seconds that Docker expects.
 * @param since Unix seconds, a duration such as `2h30m`, or a timestamp such as `2026-01-31T10:00:00Z`
 * @param now epoch milliseconds
 */
export function parseSince(since: string, now: number): string {
  if (/^\d+(?:\.\d+)?$/.test(since)) return since
  const matches = [...since.matchAll(/(\d+(?:\.\d+)?)([hms])/g)]
  if (matches.length > 0 && !since.includes('T')) {
    const durationMs = matches.reduce((total, [, amount, unit]) => {
      const factor = unit === 'h' || unit === 'm' || unit === 's' ? UNIT_MS[unit] : 0
      return total + Number(amount) * factor
    }, 0)
    return (Math.max(0, now - durationMs) / 1000).toFixed(3)
  }
  const time = Date.parse(since)
  return Number.isNaN(time) ? '0' : (time / 1000).toFixed(3)
}
