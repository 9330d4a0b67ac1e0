// Shows one cluster event. Links to the affected service, stack or node if it still exists.
import { useState, type ReactNode } from 'react'
import { Link } from 'react-router'
import type { SwarmEvent } from '#shared/state/cluster.ts'
import { address } from '#api/pageUrls.ts'
import { useClusterSelect } from '#api/clusterHooks.ts'
import { formatClock, shortId } from '#ui/format.ts'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import classes from './Timeline.module.css'
import { formatActor, toEventPredicate } from '#shared/state/activityText.ts'

const typePrefixes: Readonly<Partial<Record<SwarmEvent['type'], string>>> = {
  secret: 'Secret ',
  config: 'Config ',
  network: 'Network ',
}

export interface EventRowProps {
  readonly event: SwarmEvent
  readonly connectionId: string
  /** True if the page URL points to this event. The row is then highlighted. */
  readonly isCurrent?: boolean
  /** Rendered at the end of the row. */
  readonly children?: ReactNode
}

export function EventRow({ event, connectionId, isCurrent = false, children }: EventRowProps) {
  const { type, actorId, actorName, changes = [] } = event
  const [isExpanded, setExpanded] = useState(false)
  const isRevision = event.action === 'revision'
  const isStack = event.action === 'deploy' || isRevision
  const exists = useClusterSelect((state) =>
    isStack
      ? state.services.some(({ stack }) => stack === actorName)
      : type === 'service' || type === 'task'
        ? state.servicesById.has(actorId)
        : type === 'node' && state.nodesById.has(actorId),
  )
  // A node's join event has no hostname, so look it up in the cluster state.
  const hostname = useClusterSelect((state) => state.nodesById.get(actorId)?.hostname)
  if (event.action === 'gap') return <Gap event={event} />
  const name = actorName || hostname || shortId(actorId)
  return (
    <li className={classes.row} aria-current={isCurrent || undefined} tabIndex={isCurrent ? -1 : undefined}>
      <StatusGlyph status={event.tone} size={14} isStatic />
      <span className={classes.time}>
        <RelativeTime at={event.at} />
      </span>
      <span className={classes.what} title={event.text} data-whole={isExpanded || undefined}>
        {typePrefixes[type]}
        {exists ? (
          <Link
            to={
              isStack
                ? address.stack(connectionId, actorName)
                : type === 'node'
                  ? address.node(connectionId, actorId)
                  : address.service(connectionId, actorName)
            }
          >
            {name}
          </Link>
        ) : (
          <b>{name}</b>
        )}{' '}
        {toEventPredicate(isExpanded ? `updated: ${changes.join(', ')}` : event.text)}
      </span>
      {changes.length > 1 && (
        <button
          type="button"
          className={classes.all}
          aria-expanded={isExpanded}
          onClick={() => setExpanded(!isExpanded)}
        >
          {isExpanded ? 'Less' : 'All changes'}
        </button>
      )}
      {children}
      {isRevision && (
        <span className={classes.who}>
          {formatActor(event.attributes['author'] ?? '', event.attributes['via'])}
        </span>
      )}
    </li>
  )
}

/** Marks a period in which no events were recorded. */
const Gap = ({ event: { at, attributes } }: { readonly event: SwarmEvent }) => (
  <li className={classes.row}>
    <StatusGlyph status="idle" size={14} />
    <span className={classes.time}>
      <RelativeTime at={at} />
    </span>
    <span className={`${classes.what} ${classes.gap}`}>
      No activity was recorded from {formatClock(attributes['since'] ?? '')} to {formatClock(at)}: Swarmdeck
      was not connected.
    </span>
  </li>
)
