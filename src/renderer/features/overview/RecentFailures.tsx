// Unexpected failures of the last 24 hours, with links to the logs or the node.
import { Button } from '@mantine/core'
import { Link } from 'react-router'
import type { SwarmEvent } from '../../../shared/state/cluster.ts'
import type { ServiceHealth } from '../../../shared/model/service.ts'
import { address } from '../../api/pageUrls.ts'
import type { ClusterSnapshot } from '../../api/clusterHooks.ts'
import { Panel } from '../../ui/Panel.tsx'
import { RelativeTime } from '../../ui/RelativeTime.tsx'
import { StatusGlyph } from '../../ui/StatusGlyph.tsx'
import { useNowSelector } from '../../ui/useNow.ts'
import { recentFailures } from './recentFailures.ts'
import { useStableList } from './useStableList.ts'
import classes from './Overview.module.css'

const MAX_ROWS = 5
const MINUTE_MS = 60_000

const HEALTHY_STATES: ReadonlySet<ServiceHealth> = new Set(['running', 'complete', 'stopped'])

export interface RecentFailuresProps {
  readonly state: ClusterSnapshot
  /** Newest first; null while loading. */
  readonly events: readonly SwarmEvent[] | null
}

export function RecentFailures({ state, events }: RecentFailuresProps) {
  const { connection, servicesById, nodesById } = state
  const now = useNowSelector((at) => at - (at % MINUTE_MS))
  const isHealthy = ({ type, actorId }: SwarmEvent): boolean => {
    if (type === 'node') return (nodesById.get(actorId)?.state ?? 'ready') === 'ready'
    const health = servicesById.get(actorId)?.health
    return health === undefined || HEALTHY_STATES.has(health)
  }
  const failures = recentFailures(events ?? [], isHealthy, now)
  const { items, handlers } = useStableList(failures, ({ event }) => event.actorId)
  const hidden = items.length - MAX_ROWS
  return (
    <Panel
      title="Recent failures"
      count={events === null ? undefined : items.length === 0 ? 'none in 24 h' : `${items.length} in 24 h`}
      action={<Link to={address.activity(connection.id)}>Activity</Link>}
      flush
    >
      {items.length > 0 && (
        <ul className={classes.list} {...handlers}>
          {items.slice(0, MAX_ROWS).map(({ event, isResolved }) => {
            const { type, actorId, actorName, text, at, attributes } = event
            const isNode = type === 'node'
            const exists = (isNode ? nodesById : servicesById).has(actorId)
            // Only repeated failures have these attributes.
            const { summary: headline = text, last } = type === 'task' ? attributes : {}
            const name = actorName || nodesById.get(actorId)?.hostname || actorId
            return (
              <li key={actorId} className={classes.item} data-solved={isResolved || undefined}>
                <StatusGlyph status={isResolved ? 'idle' : 'bad'} size={15} />
                <div className={classes.itemWords}>
                  <div className={classes.itemTitle} title={text}>
                    <b>{name}</b> {headline}
                  </div>
                  <div className={classes.itemWhy}>
                    <RelativeTime at={at} suffix="ago" />
                    {last !== undefined && `: ${last}`}
                    {isResolved && (exists ? ', recovered' : ', removed')}
                  </div>
                </div>
                {exists && (
                  <Button
                    component={Link}
                    to={
                      isNode
                        ? address.node(connection.id, actorId)
                        : address.service(connection.id, actorName, 'logs')
                    }
                    variant="default"
                    size="xs"
                    aria-label={`${isNode ? 'Open' : 'Logs of'} ${name}`}
                  >
                    {isNode ? 'Open' : 'Logs'}
                  </Button>
                )}
              </li>
            )
          })}
        </ul>
      )}
      {hidden > 0 && (
        <p className={classes.rest}>
          {hidden} more under <Link to={address.activity(connection.id)}>Activity</Link>
        </p>
      )}
    </Panel>
  )
}
