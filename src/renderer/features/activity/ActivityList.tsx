// A timeline of cluster events and Swarmdeck actions, for the whole cluster or for one service.
import { Button } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useEffect, useMemo, useState, type ReactNode } from 'react'
import { useSearchParams } from 'react-router'
import type { Service } from '../../../shared/model/swarm/service.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import { errorData } from '../../api/keepStreamOpen.ts'
import { auditQuery } from '../../api/queries.ts'
import { ErrorNotice } from '../../ui/notice/ErrorNotice.tsx'
import { LoadingRows } from '../../ui/page/LoadingRows.tsx'
import { Timeline } from './Timeline.tsx'
import { getLinkedTime, buildTimeline, filterByService, type TimelineFilter } from './timeline.ts'
import { useEvents } from './useEvents.ts'
import classes from './Timeline.module.css'
import { HostNotice } from '../../ui/notice/HostNotice.tsx'
import { useClusterHost } from '../../api/useClusterHost.ts'
import { isHostMissing } from '../../../shared/state/clusterHost.ts'

const INITIAL_LIMIT = 300
const MAX_LIMIT = 1000

export interface ActivityListProps {
  readonly connectionId: string
  /** Limits the list to changes of this service or its stack. */
  readonly service?: Pick<Service, 'name' | 'stack'>
  readonly show?: TimelineFilter
  /** Only entries that contain every word of this text are shown. */
  readonly typed?: string
  /** Shown if the list is empty. */
  readonly empty: ReactNode
}

export function ActivityList({
  connectionId,
  service,
  show = 'all',
  typed: filterText = '',
  empty,
}: ActivityListProps) {
  const [params] = useSearchParams()
  const linkedTime = getLinkedTime(params)
  // If the URL points to a specific change, load the maximum number of entries, because the change may be old.
  const [limit, setLimit] = useState(linkedTime === null ? INITIAL_LIMIT : MAX_LIMIT)
  const { events, error } = useEvents(connectionId, limit, service?.name)
  const audit = useQuery(auditQuery(useClient(), connectionId, limit))
  const host = useClusterHost(connectionId)
  const { refetch } = audit
  useEffect(() => {
    if (host.state === 'connected') void refetch()
  }, [host.state, refetch])
  const entries = audit.data
  const visibleEntries = useMemo(() => {
    const all = buildTimeline(events ?? [], entries ?? [], show, filterText)
    return service === undefined ? all : filterByService(all, service.name, service.stack)
  }, [events, entries, show, filterText, service])
  const isLoading = (events === null && error === null) || audit.isPending
  const hasFailed = audit.isError || (events === null && error !== null && show !== 'deeds')
  const hasMore = Math.max(events?.length ?? 0, entries?.length ?? 0) >= limit && limit < MAX_LIMIT
  return (
    <>
      <HostNotice subject="actions" connectionId={connectionId} inset />
      {error !== null && events === null && show !== 'deeds' && (
        <ErrorNotice error={error} title="Could not load the cluster events." />
      )}
      {audit.isError && (
        <ErrorNotice
          error={errorData(audit.error)}
          title="Could not load the audit log."
          onRetry={() => void audit.refetch()}
        />
      )}
      {visibleEntries.length > 0 && (
        <Timeline entries={visibleEntries} connectionId={connectionId} at={linkedTime} />
      )}
      {visibleEntries.length === 0 &&
        (isLoading ? (
          <LoadingRows label="Loading activity" rows={10} />
        ) : (
          !hasFailed && !isHostMissing(host) && empty
        ))}
      {hasMore && (
        <div className={classes.more}>
          <Button variant="default" onClick={() => setLimit(MAX_LIMIT)}>
            Show older activity
          </Button>
        </div>
      )}
    </>
  )
}
