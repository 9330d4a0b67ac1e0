import { useMemo } from 'react'
import { Link } from 'react-router'
import { address } from '../../api/addresses.ts'
import { ErrorNotice } from '../../ui/ErrorNotice.tsx'
import { LoadingRows } from '../../ui/LoadingRows.tsx'
import { Panel } from '../../ui/Panel.tsx'
import { keyOf, TimelineItem, useTimelineRows } from '../activity/Timeline.tsx'
import { buildTimeline } from '../activity/timeline.ts'
import type { Events } from '../activity/useEvents.ts'
import timeline from '../activity/Timeline.module.css'
import classes from './Overview.module.css'

const MAX_ROWS = 10

interface LatestEventsProps {
  readonly connectionId: string
  readonly history: Events
}

export function LatestEvents({ connectionId, history: { events: all, error } }: LatestEventsProps) {
  const events = useMemo(() => all?.filter(({ type }) => type !== 'record') ?? null, [all])
  const rows = useTimelineRows(useMemo(() => buildTimeline(events ?? [], [], 'events', ''), [events]))
  return (
    <Panel title="Latest events" action={<Link to={address.activity(connectionId)}>Activity</Link>} flush>
      {error !== null && events === null && (
        <ErrorNotice error={error} title="Could not load the cluster events." />
      )}
      {events === null && error === null && <LoadingRows label="Loading events" rows={4} />}
      {events?.length === 0 && <p className={classes.calm}>No recent events.</p>}
      {events !== null && events.length > 0 && (
        <ul className={timeline.rows}>
          {rows.slice(0, MAX_ROWS).map((row) => (
            <TimelineItem key={keyOf(row.head)} row={row} connectionId={connectionId} />
          ))}
        </ul>
      )}
    </Panel>
  )
}
