// How long the certificates of the nodes last: the bars, the next to expire, and when to worry. Pure.
import { byName } from '../../../shared/text/byName.ts'
import type { AppErrorData } from '../../../shared/errors.ts'
import type { NodeCertificate } from '../../../shared/model/swarm.ts'

export interface CertificateRow {
  readonly nodeId: string
  readonly hostname: string
  /** Seconds left; negative once it has ended, null where it is not known. */
  readonly secondsLeft: number | null
  readonly until: string | null
  /** What is left of its life, 0 to 1. */
  readonly share: number
  readonly isLate: boolean
  readonly currentRoot: boolean
  readonly error: AppErrorData | null
}

const day = 86_400
/** A node renews its certificate by itself between half and four fifths of its life. */
const lateSeconds = 14 * day
const lateShare = 0.2

/**
 * By name. Late is what has less than 14 days, and less than a fifth of its life, left: with short lives, less than 14
 * days is as it should be.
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
      const life = until === null || from === null ? null : (until - from) / 1000
      const share =
        secondsLeft === null
          ? 0
          : life === null || life <= 0
            ? secondsLeft > 0
              ? 1
              : 0
            : clamp(secondsLeft / life)
      return {
        nodeId: each.nodeId,
        hostname: each.hostname,
        secondsLeft,
        until: each.until,
        share,
        isLate: secondsLeft !== null && secondsLeft < lateSeconds && share < lateShare,
        currentRoot: each.currentRoot,
        error: each.error,
      }
    })
    .sort((a, b) => byName(a.hostname, b.hostname))
}

const clamp = (value: number): number => Math.min(1, Math.max(0, value))

/** The one that ends first among those that are known. */
export function nextToExpire(rows: readonly CertificateRow[]): CertificateRow | null {
  const known = rows.filter((each) => each.secondsLeft !== null)
  return known.sort((a, b) => (a.secondsLeft ?? 0) - (b.secondsLeft ?? 0))[0] ?? null
}

/** What is left in one unit: `71 d`, `5 h`, `12 min`, `ended`. */
export function leftWords(seconds: number): string {
  if (seconds <= 0) return 'ended'
  if (seconds >= 2 * day) return `${Math.floor(seconds / day)} d`
  if (seconds >= 2 * 3600) return `${Math.floor(seconds / 3600)} h`
  return `${Math.max(1, Math.floor(seconds / 60))} min`
}

/** The rows to draw where there are too many: those that are late or soon over first. */
export function soonestFirst(rows: readonly CertificateRow[], most: number): readonly CertificateRow[] {
  if (rows.length <= most) return rows
  return [...rows].sort((a, b) => (a.secondsLeft ?? Infinity) - (b.secondsLeft ?? Infinity)).slice(0, most)
}

/** Codes that say that nothing leads there: they differ only in the node they name. */
const noWay: ReadonlySet<string> = new Set(['nodeLink.none', 'host.noShell'])

/** The reason that all of them share, as that of the first; null where one is known or reasons differ. */
export function commonReason(rows: readonly CertificateRow[]): AppErrorData | null {
  const first = rows[0]?.error ?? null
  if (first === null) return null
  const isSame = ({ error }: CertificateRow): boolean =>
    error !== null && (error.message === first.message || (noWay.has(error.code) && noWay.has(first.code)))
  return rows.every(isSame) ? first : null
}
