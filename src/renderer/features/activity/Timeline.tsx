// Lists cluster events and Swarmdeck actions by day, newest first. Chart markers can link to an entry.
import { useEffect, useMemo, useRef, useState, type ReactNode } from 'react'
import { useClusterSelect, type ClusterSnapshot } from '#api/clusterHooks.ts'
import { formatPlural } from '#ui/format.ts'
import { useNow } from '#ui/useNow.ts'
import { AlertRow } from './AlertRow.tsx'
import { AuditRow } from './AuditRow.tsx'
import { EventRow } from './EventRow.tsx'
import { groupByDay, type TimelineEntry } from './timeline.ts'
import { buildTimelineRows, type TimelineRow } from './timelineRows.ts'
import classes from './Timeline.module.css'

/**
 * Entries this close to the time in the URL are highlighted. The window is needed because one change emits
 * events over several seconds.
 */
const MATCH_WINDOW_MS = 20_000

export interface TimelineProps {
  readonly entries: readonly TimelineEntry[]
  readonly connectionId: string
  /** The time of the change to highlight, in Unix milliseconds. */
  readonly at: number | null
}

export function Timeline({ entries, connectionId, at }: TimelineProps) {
  // This string changes at midnight, so the "Today" and "Yesterday" headings are recomputed only then.
  const today = new Date(useNow()).toDateString()
  const rows = useTimelineRows(entries)
  const days = useMemo(() => groupByDay(rows, new Date(today)), [rows, today])
  const container = useRef<HTMLDivElement>(null)
  const isTarget = (item: TimelineEntry): boolean =>
    at !== null && Math.abs(Date.parse(item.at) - at) < MATCH_WINDOW_MS
  const isFound = entries.some(isTarget)
  useEffect(() => {
    if (!isFound) return
    const row = container.current?.querySelector<HTMLElement>('[aria-current]')
    row?.focus({ preventScroll: true })
    row?.scrollIntoView({ block: 'center' })
  }, [isFound])
  return (
    <div ref={container}>
      {days.map((day) => (
        <section key={day.name}>
          <h2 className={classes.day}>{day.name}</h2>
          <ul className={classes.rows}>
            {day.rows.map((row) => (
              <TimelineItem
                key={keyOf(row.head)}
                row={row}
                connectionId={connectionId}
                isCurrent={[row.head, ...row.details].some(isTarget)}
              />
            ))}
          </ul>
        </section>
      ))}
    </div>
  )
}

const stackNames = ({ services }: ClusterSnapshot): string =>
  [...new Set(services.map(({ stack }) => stack))]
    .filter((stack) => stack !== null)
    .sort()
    .join(' ')

export function useTimelineRows(entries: readonly TimelineEntry[]): readonly TimelineRow[] {
  const currentStacks = useClusterSelect(stackNames)
  return useMemo(() => {
    const deployedStacks = entries.flatMap((item) =>
      item.kind === 'deed' && item.entry.what.startsWith('stack.') ? [item.entry.target] : [],
    )
    return buildTimelineRows(entries, new Set([...currentStacks.split(' '), ...deployedStacks]))
  }, [entries, currentStacks])
}

export const keyOf = (item: TimelineEntry): string | number =>
  item.kind === 'event' ? item.event.id : item.kind === 'deed' ? item.entry.id : `alert ${item.alert.id}`

interface TimelineItemProps {
  readonly row: TimelineRow
  readonly connectionId: string
  /** True if the page URL points to this entry. The row is then highlighted. */
  readonly isCurrent?: boolean
}

export function TimelineItem({ row: { head, details }, connectionId, isCurrent = false }: TimelineItemProps) {
  const [isOpen, setOpen] = useState(false)
  const renderEntry = (
    item: TimelineEntry,
    rowProps: { readonly isCurrent?: boolean; readonly children?: ReactNode },
  ) =>
    item.kind === 'event' ? (
      <EventRow key={item.event.id} event={item.event} connectionId={connectionId} {...rowProps} />
    ) : item.kind === 'alert' ? (
      <AlertRow alert={item.alert} at={item.at} />
    ) : (
      <AuditRow key={item.entry.id} entry={item.entry} {...rowProps} />
    )
  if (details.length === 0) return renderEntry(head, { isCurrent })
  return (
    <>
      {renderEntry(head, {
        isCurrent,
        children: (
          <button
            type="button"
            className={classes.all}
            aria-expanded={isOpen}
            onClick={() => setOpen(!isOpen)}
          >
            {isOpen ? 'Collapse' : formatPlural(details.length, 'event')}
          </button>
        ),
      })}
      {isOpen && (
        <li className={classes.parts}>
          <ul className={classes.rows}>{details.map((part) => renderEntry(part, {}))}</ul>
        </li>
      )}
    </>
  )
}
