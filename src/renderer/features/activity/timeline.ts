// Merges cluster events and audit entries into one timeline.
import type { AuditEntry } from '../../../shared/model/audit.ts'
import type { SwarmEvent } from '../../../shared/state/cluster.ts'
import { createActivityMatcher } from '../../../shared/state/activityText.ts'

export type TimelineEntry =
  | { readonly kind: 'event'; readonly at: string; readonly event: SwarmEvent }
  | { readonly kind: 'deed'; readonly at: string; readonly entry: AuditEntry }

export type TimelineFilter = 'all' | 'events' | 'deeds'

export interface Day<Row> {
  /** The heading, such as `Today` or `Friday, 20 November 2026`. */
  readonly name: string
  readonly rows: readonly Row[]
}

/** Merges events, newest first. Duplicates are removed, because a reopened stream sends old events again. */
export function mergeEvents(
  existing: readonly SwarmEvent[],
  incoming: readonly SwarmEvent[],
  max: number,
): readonly SwarmEvent[] {
  const byId = new Map(existing.map((event) => [event.id, event]))
  for (const event of incoming) byId.set(event.id, event)
  return [...byId.values()].sort((a, b) => (a.at < b.at ? 1 : a.at > b.at ? -1 : 0)).slice(0, max)
}

/** Returns the entries that contain every word of the filter text, newest first. */
export function buildTimeline(
  events: readonly SwarmEvent[],
  entries: readonly AuditEntry[],
  show: TimelineFilter,
  filterText: string,
): readonly TimelineEntry[] {
  const { hasEvent, hasEntry } = createActivityMatcher(filterText)
  const all: TimelineEntry[] = [
    ...(show === 'deeds'
      ? []
      : events.filter(hasEvent).map((event): TimelineEntry => ({ kind: 'event', at: event.at, event }))),
    ...(show === 'events'
      ? []
      : entries.filter(hasEntry).map((entry): TimelineEntry => ({ kind: 'deed', at: entry.at, entry }))),
  ]
  return all.sort((a, b) => (a.at < b.at ? 1 : a.at > b.at ? -1 : 0))
}

/**
 * Keeps the entries about the service or its stack. Also keeps the entries that mark periods in which no
 * events were recorded.
 */
export const filterByService = (
  all: readonly TimelineEntry[],
  name: string,
  stack: string | null,
): readonly TimelineEntry[] =>
  all.filter((item) => {
    if (item.kind === 'event') {
      const { type, actorName } = item.event
      return type === 'record' || ((type === 'service' || type === 'task') && actorName === name)
    }
    const { what, target } = item.entry
    return (what.startsWith('service.') && target === name) || (what.startsWith('stack.') && target === stack)
  })

/** The time of the change that the URL links to, in Unix milliseconds. */
export function getLinkedTime(params: URLSearchParams): number | null {
  const at = Number(params.get('at') ?? NaN)
  return Number.isFinite(at) ? at : null
}

/** Groups rows (newest first) by day in the user's time zone. */
export function groupByDay<Row extends { readonly at: string }>(
  all: readonly Row[],
  now: Date,
): readonly Day<Row>[] {
  const days: { name: string; rows: Row[] }[] = []
  for (const row of all) {
    const name = dayName(new Date(row.at), now)
    const last = days.at(-1)
    if (last?.name === name) last.rows.push(row)
    else days.push({ name, rows: [row] })
  }
  return days
}

const fullDay = new Intl.DateTimeFormat('en-GB', { dateStyle: 'full' })

function dayName(at: Date, now: Date): string {
  const yesterday = new Date(now)
  yesterday.setDate(now.getDate() - 1)
  if (at.toDateString() === now.toDateString()) return 'Today'
  if (at.toDateString() === yesterday.toDateString()) return 'Yesterday'
  return fullDay.format(at)
}
