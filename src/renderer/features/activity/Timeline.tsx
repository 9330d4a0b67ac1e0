// Cluster events and Swarmdeck actions by day, newest first. A chart marker can link to one of them.
import { useEffect, useMemo, useRef, useState, type ReactNode } from 'react'
import { useClusterSelect, type ClusterPicture } from '../../api/cluster.ts'
import { formatPlural } from '../../ui/format.ts'
import { useNow } from '../../ui/useNow.ts'
import { AuditRow } from './AuditRow.tsx'
import { EventRow } from './EventRow.tsx'
import { byDay, type Moment } from './timeline.ts'
import { timelineRows, type TimelineRow } from './timelineRows.ts'
import classes from './Timeline.module.css'

/** One change emits several events, a few seconds apart. */
const together = 20_000

export interface TimelineProps {
  readonly moments: readonly Moment[]
  readonly connectionId: string
  /** The time of the change to highlight, in Unix milliseconds. */
  readonly at: number | null
}

export function Timeline({ moments, connectionId, at }: TimelineProps) {
  // Changes once a day, which updates the labels "Today" and "Yesterday".
  const today = new Date(useNow()).toDateString()
  const rows = useTimelineRows(moments)
  const days = useMemo(() => byDay(rows, new Date(today)), [rows, today])
  const place = useRef<HTMLDivElement>(null)
  const isAsked = (moment: Moment): boolean => at !== null && Math.abs(Date.parse(moment.at) - at) < together
  const isFound = moments.some(isAsked)
  useEffect(() => {
    if (!isFound) return
    const row = place.current?.querySelector<HTMLElement>('[aria-current]')
    row?.focus({ preventScroll: true })
    row?.scrollIntoView({ block: 'center' })
  }, [isFound])
  return (
    <div ref={place}>
      {days.map((day) => (
        <section key={day.name}>
          <h2 className={classes.day}>{day.name}</h2>
          <ul className={classes.rows}>
            {day.rows.map((row) => (
              <TimelineItem
                key={keyOf(row.head)}
                row={row}
                connectionId={connectionId}
                isCurrent={[row.head, ...row.parts].some(isAsked)}
              />
            ))}
          </ul>
        </section>
      ))}
    </div>
  )
}

const stackNames = ({ services }: ClusterPicture): string =>
  [...new Set(services.map(({ stack }) => stack))]
    .filter((stack) => stack !== null)
    .sort()
    .join(' ')

export function useTimelineRows(moments: readonly Moment[]): readonly TimelineRow[] {
  const running = useClusterSelect(stackNames)
  return useMemo(() => {
    const deployed = moments.flatMap((moment) =>
      moment.kind === 'deed' && moment.entry.what.startsWith('stack.') ? [moment.entry.target] : [],
    )
    return timelineRows(moments, new Set([...running.split(' '), ...deployed]))
  }, [moments, running])
}

export const keyOf = (moment: Moment): string | number =>
  moment.kind === 'event' ? moment.event.id : moment.entry.id

interface TimelineItemProps {
  readonly row: TimelineRow
  readonly connectionId: string
  /** Highlights the row as the target of a link. */
  readonly isCurrent?: boolean
}

export function TimelineItem({ row: { head, parts }, connectionId, isCurrent = false }: TimelineItemProps) {
  const [isOpen, setOpen] = useState(false)
  const one = (moment: Moment, more: { readonly isCurrent?: boolean; readonly children?: ReactNode }) =>
    moment.kind === 'event' ? (
      <EventRow key={moment.event.id} event={moment.event} connectionId={connectionId} {...more} />
    ) : (
      <AuditRow key={moment.entry.id} entry={moment.entry} {...more} />
    )
  if (parts.length === 0) return one(head, { isCurrent })
  return (
    <>
      {one(head, {
        isCurrent,
        children: (
          <button
            type="button"
            className={classes.all}
            aria-expanded={isOpen}
            onClick={() => setOpen(!isOpen)}
          >
            {isOpen ? 'Collapse' : formatPlural(parts.length, 'event')}
          </button>
        ),
      })}
      {isOpen && (
        <li className={classes.parts}>
          <ul className={classes.rows}>{parts.map((part) => one(part, {}))}</ul>
        </li>
      )}
    </>
  )
}
