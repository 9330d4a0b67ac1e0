// Computes the remaining lifetime of node certificates and whether their renewal is overdue.
import { byName } from '#shared/text/naturalSort.ts'
import type { AppErrorData } from '#shared/errors.ts'
import type { NodeCertificate } from '#shared/model/swarm/swarm.ts'

export interface CertificateRow {
  readonly nodeId: string
  readonly hostname: string
  /** Negative if expired, and null if unknown. */
  readonly secondsLeft: number | null
  readonly until: string | null
  /** The fraction of the lifetime that remains, from 0 to 1. */
  readonly share: number
  readonly isLate: boolean
  readonly currentRoot: boolean
  readonly error: AppErrorData | null
}

const DAY_SECONDS = 86_400
/**
 * Thresholds for an overdue renewal. A node normally renews its certificate when 50% to 80% of the
 * certificate's lifetime has passed.
 */
const OVERDUE_SECONDS = 14 * DAY_SECONDS
const OVERDUE_FRACTION = 0.2

/**
 * Returns one row per certificate, sorted by hostname. A renewal counts as overdue if less than 14 days and
 * less than 20% of the lifetime remain. Without the 20% rule, short-lived certificates would always be overdue.
 */
export function certificateRows(
  certificates: readonly NodeCertificate[],
  now: number,
): readonly CertificateRow[] {
  return certificates
    .map((each): CertificateRow => {
      const until = each.until === null ? null : Date.parse(each.until)
      const from = each.from === null ? null : Date.parse(each.from)
      const secondsLeft = until === null ? null : (until - now) / 1000
      const lifetime = until === null || from === null ? null : (until - from) / 1000
      const remainingFraction =
        secondsLeft === null
          ? 0
          : lifetime === null || lifetime <= 0
            ? secondsLeft > 0
              ? 1
              : 0
            : clamp(secondsLeft / lifetime)
      return {
        nodeId: each.nodeId,
        hostname: each.hostname,
        secondsLeft,
        until: each.until,
        share: remainingFraction,
        isLate: secondsLeft !== null && secondsLeft < OVERDUE_SECONDS && remainingFraction < OVERDUE_FRACTION,
        currentRoot: each.currentRoot,
        error: each.error,
      }
    })
    .sort((a, b) => byName(a.hostname, b.hostname))
}

const clamp = (value: number): number => Math.min(1, Math.max(0, value))

/** Ignores certificates with an unknown expiry date. */
export function nextToExpire(rows: readonly CertificateRow[]): CertificateRow | null {
  const known = rows.filter((each) => each.secondsLeft !== null)
  return known.sort((a, b) => (a.secondsLeft ?? 0) - (b.secondsLeft ?? 0))[0] ?? null
}

/** For example, `71 d`, `5 h`, `12 min` or `expired`. */
export function formatTimeLeft(seconds: number): string {
  if (seconds <= 0) return 'expired'
  if (seconds >= 2 * DAY_SECONDS) return `${Math.floor(seconds / DAY_SECONDS)} d`
  if (seconds >= 2 * 3600) return `${Math.floor(seconds / 3600)} h`
  return `${Math.max(1, Math.floor(seconds / 60))} min`
}

/** Returns at most `limit` rows, preferring the certificates that expire first. */
export function soonestFirst(rows: readonly CertificateRow[], limit: number): readonly CertificateRow[] {
  if (rows.length <= limit) return rows
  return [...rows].sort((a, b) => (a.secondsLeft ?? Infinity) - (b.secondsLeft ?? Infinity)).slice(0, limit)
}

/**
 * Both error codes mean that Swarmdeck cannot run commands on a node. `findCommonError` treats them as the
 * same error, even if their messages differ.
 */
const noAccessCodes: ReadonlySet<string> = new Set(['nodeLink.none', 'host.noShell'])

/** Returns the first error if all rows failed for the same reason, and otherwise null. */
export function findCommonError(rows: readonly CertificateRow[]): AppErrorData | null {
  const first = rows[0]?.error ?? null
  if (first === null) return null
  const isSame = ({ error }: CertificateRow): boolean =>
    error !== null &&
    (error.message === first.message || (noAccessCodes.has(error.code) && noAccessCodes.has(first.code)))
  return rows.every(isSame) ? first : null
}
