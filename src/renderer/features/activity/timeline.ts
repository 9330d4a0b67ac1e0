// Merges cluster events, audit entries and alerts into one timeline.
import type { AuditEntry } from '#shared/model/audit.ts'
import type { Alert } from '#shared/state/alert.ts'
import type { SwarmEvent } from '#shared/state/cluster.ts'
import { createActivityMatcher } from '#shared/state/activityText.ts'
import { findOwners } from './eventOwners.ts'

export type TimelineEntry =
  | {
      readonly kind: 'event'
      readonly at: string
      readonly event: SwarmEvent
      /** The audit entry of the action that caused the event. */
      readonly ownerId?: number | undefined
    }
  | { readonly kind: 'deed'; readonly at: string; readonly entry: AuditEntry }
  | { readonly kind: 'alert'; readonly at: string; readonly alert: Alert }

export type TimelineFilter = 'all' | 'events' | 'deeds' | 'alerts'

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
  alerts: readonly Alert[] = [],
): readonly TimelineEntry[] {
  const { hasEvent, hasEntry, hasAlert } = createActivityMatcher(filterText)
  const owners = findOwners(events, entries)
  const shows = (type: TimelineFilter): boolean => show === 'all' || show === type
  const matching = shows('events') ? events.filter(hasEvent) : []
  // Without its action, an event would look like a change from outside.
  const causes = new Set(matching.map(({ id }) => owners.get(id)))
  const all: TimelineEntry[] = [
    ...matching.map((event): TimelineEntry => ({
      kind: 'event',
      at: event.at,
      event,
      ownerId: owners.get(event.id)?.id,
    })),
    ...(shows('deeds') ? entries : [])
      .filter((entry) => causes.has(entry) || hasEntry(entry))
      .map((entry): TimelineEntry => ({ kind: 'deed', at: entry.at, entry })),
    ...(shows('alerts') ? alerts : [])
      .filter(hasAlert)
      .map((alert): TimelineEntry => ({ kind: 'alert', at: alert.period?.from ?? alert.since, alert })),
  ]
  return all.sort((a, b) => (a.at < b.at ? 1 : a.at > b.at ? -1 : 0))
}

/**
 * Keeps the entries about the service or its stack. Also keeps the entries that mark periods in which no
 * events were recorded.
 */
export function filterByService(
  all: readonly TimelineEntry[],
  name: string,
  stack: string | null,
): readonly TimelineEntry[] {
  const isOwnEvent = ({ type, actorName }: SwarmEvent): boolean =>
    type === 'record' || ((type === 'service' || type === 'task') && actorName === name)
  const causes = new Set(all.map((item) => item.kind === 'event' && isOwnEvent(item.event) && item.ownerId))
  return all.filter((item) => {
    if (item.kind === 'event') return isOwnEvent(item.event)
    if (item.kind === 'alert') return item.alert.link?.kind === 'service' && item.alert.link.name === name
    const { id, what, target } = item.entry
    return (
      causes.has(id) ||
      (what.startsWith('service.') && target === name) ||
      (what.startsWith('stack.') && target === stack)
    )
  })
}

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
