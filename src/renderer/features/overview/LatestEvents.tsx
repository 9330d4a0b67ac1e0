import { useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'
import { Link } from 'react-router'
import type { SwarmEvent } from '#shared/state/cluster.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useClusterSelect, useConnectionId } from '#api/clusterHooks.ts'
import { address } from '#api/pageUrls.ts'
import { auditQuery } from '#api/queries.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import timeline from '../activity/Timeline.module.css'
import { buildTimeline } from '../activity/timeline.ts'
import { keyOf, TimelineItem, useTimelineRows } from '../activity/Timeline.tsx'
import type { Events } from '../activity/useEvents.ts'
import classes from './Overview.module.css'
import { Section } from './Section.tsx'

const MAX_ROWS = 5
const NODE_FIELDS = ['availability', 'state', 'role', 'reachability', 'leader']

/** Swarmdeck itself updates node labels, for example for each app image. The Activity page lists these events. */
const isNoise = ({ type, action, attributes }: SwarmEvent): boolean =>
  type === 'record' ||
  (type === 'node' && action === 'update' && !NODE_FIELDS.some((field) => `${field}.new` in attributes))

export function LatestEvents({ history: { events: all, error } }: { readonly history: Events }) {
  const connectionId = useConnectionId()
  const reasons = useClusterSelect(({ health }) => health?.reasons)
  const actions = useQuery(auditQuery(useClient(), connectionId, MAX_ROWS)).data
  const entries = useMemo(() => {
    const unhealthy = new Set(reasons?.map(({ link }) => link?.id))
    const events = (all ?? [])
      .filter((event) => !isNoise(event))
      .map((event): SwarmEvent => {
        const isResolved = (event.tone === 'bad' || event.tone === 'warn') && !unhealthy.has(event.actorId)
        return isResolved ? { ...event, tone: 'idle' } : event
      })
    const changes = (actions ?? [])
      .filter(({ what }) => !what.startsWith('connection.'))
      // The problem list above gives the reason for a failure.
      .map((entry) => (['failed', 'rolledBack'].includes(entry.outcome) ? { ...entry, detail: '' } : entry))
    return buildTimeline(events, changes, 'all', '')
  }, [all, actions, reasons])
  const rows = useTimelineRows(entries)
  if (all === null && error !== null)
    return <ErrorNotice error={error} title="Could not load the cluster events." />
  if (all === null || rows.length === 0) return null
  return (
    <Section title="Latest activity" actions={<Link to={address.activity(connectionId)}>Activity</Link>}>
      <ul className={`${timeline.rows} ${classes.frame}`}>
        {rows.slice(0, MAX_ROWS).map((row) => (
          <TimelineItem key={keyOf(row.head)} row={row} connectionId={connectionId} />
        ))}
      </ul>
    </Section>
  )
}
