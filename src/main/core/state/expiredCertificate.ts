// Parses Docker's error for an expired node certificate. A node renews its certificate while it can reach a
// manager. If it is offline for longer than the validity period (90 days by default), renewal fails.
import { formatUtcTime } from '#shared/text/times.ts'

const EXPIRED_PATTERN = /certificate \(\d+ - \S+\) not valid after (.+?), and it is currently (.+?): /

/**
 * Describes an expired certificate in one sentence without a final period. The sentence includes the node's
 * current time, because a wrong clock may be the real cause. Returns null if `error` is not about an expired
 * certificate.
 * @param error the swarm error from GET /info
 */
export function describeExpiredCertificate(error: string): string | null {
  const [, until, now] = EXPIRED_PATTERN.exec(error) ?? []
  if (until === undefined || now === undefined) return null
  return `The node’s certificate expired on ${formatToMinute(until)}, and the node’s current time is ${formatToMinute(now)}`
}

/** Turns `Sat, 31 Jan 2026 10:00:00 UTC` into `2026-01-31 10:00 UTC`. Returns an unparsable date unchanged. */
function formatToMinute(date: string): string {
  const time = Date.parse(date)
  return Number.isNaN(time) ? date : formatUtcTime(new Date(time).toISOString())
}
