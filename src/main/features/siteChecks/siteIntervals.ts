// Turns the results of a site's checks into intervals. Time without an interval was not watched.
import { z } from 'zod'
import type { SitePeriod } from '#shared/model/apps/site.ts'

/** A shorter gap is usually a restart of Swarmdeck, or a failure that was not confirmed. */
const MIN_LISTED_GAP_MS = 60_000

export const siteInterval = z.object({
  since: z.number(),
  until: z.number(),
  /** Why the site was down, and the stack that served it then. Omitted if the site was up. */
  down: z.object({ cause: z.string(), stack: z.string().nullable() }).optional(),
})
export type SiteInterval = z.infer<typeof siteInterval>

/** Null if the check could not tell. */
export type Verdict = (Pick<SiteInterval, 'down'> & { readonly isUnconfirmed?: boolean }) | null

/** A check's result lasts until the next check, unless that check could not tell. */
export function createIntervalTracker() {
  let previous: (NonNullable<Verdict> & { readonly at: number }) | null = null
  let unconfirmed: SiteInterval[] = []
  return (at: number, verdict: Verdict): SiteInterval[] => {
    const ended = previous && verdict ? [{ since: previous.at, until: at, down: previous.down }] : []
    const [certain, failures] = previous?.isUnconfirmed ? [[], [...unconfirmed, ...ended]] : [ended, []]
    previous = verdict && { ...verdict, at }
    unconfirmed = failures
    return verdict?.down && !verdict.isUnconfirmed ? [...certain, ...failures] : certain
  }
}

const subtract = (from: SiteInterval, { since, until }: SiteInterval): SiteInterval[] =>
  [
    { ...from, until: Math.min(from.until, since) },
    { ...from, since: Math.max(from.since, until) },
  ].filter((each) => each.since < each.until)

/**
 * Counts each moment once, even if several processes or connections report it, or if the clock was set back. If
 * the reports disagree, the outage is kept.
 */
export function addInterval(intervals: readonly SiteInterval[], added: SiteInterval): SiteInterval[] {
  const kept = intervals.flatMap((each) => (added.down && !each.down ? subtract(each, added) : each))
  const parts = kept.reduce((rest, each) => rest.flatMap((part) => subtract(part, each)), [added])
  const joined: SiteInterval[] = []
  for (const each of [...kept, ...parts].sort((a, b) => a.since - b.since)) {
    const last = joined.at(-1)
    if (last?.until === each.since && last.down?.cause === each.down?.cause) last.until = each.until
    else joined.push({ ...each })
  }
  return joined
}

/** Joins adjacent outages, and lists them with the gaps, newest first. */
export function listPeriods(
  intervals: readonly SiteInterval[],
  maySeeCause: (stack: string | null) => boolean,
): SitePeriod[] {
  const toIso = (time: number): string => new Date(time).toISOString()
  const periods: SitePeriod[] = []
  let outage: SitePeriod | null = null
  for (const [index, { since, until, down }] of intervals.entries()) {
    const watchedUntil = intervals[index - 1]?.until
    if (watchedUntil !== undefined && since - watchedUntil >= MIN_LISTED_GAP_MS)
      periods.push({
        state: 'unwatched',
        since: toIso(watchedUntil),
        until: toIso(since),
        causes: [],
        isPartial: false,
      })
    if (down === undefined || watchedUntil !== since) outage = null
    if (down === undefined) continue
    if (outage === null) {
      outage = {
        state: 'down',
        since: toIso(since),
        until: '',
        causes: [],
        isPartial: watchedUntil !== since,
      }
      periods.push(outage)
    }
    outage.until = toIso(until)
    outage.isPartial ||= intervals[index + 1]?.since !== until
    if (maySeeCause(down.stack) && !outage.causes.includes(down.cause)) outage.causes.push(down.cause)
  }
  return periods.reverse()
}
