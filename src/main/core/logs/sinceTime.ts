const units = { h: 3_600_000, m: 60_000, s: 1_000 } as const

/**
 * Converts `since` to the fractional Unix seconds that Docker expects.
 * @param since Unix seconds, a duration such as `2h30m`, or a timestamp such as `2026-01-31T10:00:00Z`
 * @param now epoch milliseconds
 */
export function sinceTime(since: string, now: number): string {
  if (/^\d+(?:\.\d+)?$/.test(since)) return since
  const parts = [...since.matchAll(/(\d+(?:\.\d+)?)([hms])/g)]
  if (parts.length > 0 && !since.includes('T')) {
    const back = parts.reduce((total, [, amount, unit]) => {
      const factor = unit === 'h' || unit === 'm' || unit === 's' ? units[unit] : 0
      return total + Number(amount) * factor
    }, 0)
    return (Math.max(0, now - back) / 1000).toFixed(3)
  }
  const time = Date.parse(since)
  return Number.isNaN(time) ? '0' : (time / 1000).toFixed(3)
}
