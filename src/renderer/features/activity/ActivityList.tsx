// A timeline of cluster events and Swarmdeck actions, for the whole cluster or for one service.
import { Button } from '@mantine/core'
import { useDebouncedValue } from '@mantine/hooks'
import { useQuery } from '@tanstack/react-query'
import { useEffect, useMemo, useState, type ReactNode } from 'react'
import { useSearchParams } from 'react-router'
import type { Service } from '#shared/model/swarm/service.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'
import { activitySearchQuery, alertHistoryQuery, auditQuery } from '#api/queries.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { Timeline } from './Timeline.tsx'
import {
  getLinkedTime,
  buildTimeline,
  filterByService,
  mergeEvents,
  type TimelineFilter,
} from './timeline.ts'
import { useEvents } from './useEvents.ts'
import classes from './Timeline.module.css'
import { HostNotice } from '#ui/notice/HostNotice.tsx'
import { useClusterHost } from '#api/useClusterHost.ts'
import { isHostMissing } from '#shared/state/clusterHost.ts'

const INITIAL_LIMIT = 300
const MAX_LIMIT = 1000
const SEARCH_DELAY_MS = 200

export interface ActivityListProps {
  readonly connectionId: string
  /** Limits the list to changes of this service or its stack. */
  readonly service?: Pick<Service, 'name' | 'stack'>
  readonly show?: TimelineFilter
  /** Only entries that contain every word of this text are shown. */
  readonly typed?: string
  /** Omits later entries. */
  readonly until?: string | undefined
  /** Shown if the list is empty. */
  readonly empty: ReactNode
}

export function ActivityList({
  connectionId,
  service,
  show = 'all',
  typed: filterText = '',
  until,
  empty,
}: ActivityListProps) {
  const [params] = useSearchParams()
  const linkedTime = getLinkedTime(params)
  // If the URL points to a specific change, load the maximum number of entries, because the change may be old.
  const [limit, setLimit] = useState(linkedTime === null ? INITIAL_LIMIT : MAX_LIMIT)
  const { events, error } = useEvents(connectionId, limit, service?.name)
  const audit = useQuery(auditQuery(useClient(), connectionId, limit, true))
  const wanted = (service?.stack ?? service?.name ?? filterText).trim().slice(0, 500)
  const [search] = useDebouncedValue(wanted, SEARCH_DELAY_MS)
  const older = useQuery({
    ...activitySearchQuery(useClient(), { connectionId, search, limit, until }),
    enabled: search !== '' || until !== undefined,
  })
  const found = older.data
  const alerts = useQuery(alertHistoryQuery(useClient(), { connectionId, search, limit, until }))
  const host = useClusterHost(connectionId)
  const { refetch } = audit
  useEffect(() => {
    if (host.state === 'connected') void refetch()
  }, [host.state, refetch])
  const entries = audit.data
  const visibleEntries = useMemo(() => {
    const latest = until === undefined ? { events, entries } : null
    const byId = new Map(
      [...(found?.entries ?? []), ...(latest?.entries ?? [])].map((each) => [each.id, each]),
    )
    const all = buildTimeline(
      mergeEvents(found?.events ?? [], latest?.events ?? [], Infinity),
      [...byId.values()],
      show,
      filterText,
      alerts.data,
    )
    return service === undefined ? all : filterByService(all, service.name, service.stack)
  }, [events, entries, found, alerts.data, show, filterText, service, until])
  const isLoading =
    (events === null && error === null) ||
    audit.isPending ||
    search !== wanted ||
    older.isLoading ||
    alerts.isPending
  const failed = [audit, older, alerts].find(({ isError }) => isError)
  const hasFailed = failed !== undefined || (events === null && error !== null && show !== 'deeds')
  const loaded =
    filterText.trim() === '' && until === undefined ? [events, entries] : [found?.events, found?.entries]
  const hasMore = (show === 'alerts' ? [alerts.data] : [...loaded, alerts.data]).some(
    (each) => (each?.length ?? 0) >= limit,
  )
  return (
    <>
      <HostNotice subject="actions" connectionId={connectionId} inset />
      {error !== null && events === null && show !== 'deeds' && (
        <ErrorNotice error={error} title="Could not load the cluster events." />
      )}
      {failed !== undefined && (
        <ErrorNotice
          error={errorData(failed.error)}
          title={`Could not load the ${failed === alerts ? 'alerts' : 'audit log'}.`}
          onRetry={() => void failed.refetch()}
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
          {limit < MAX_LIMIT ? (
            <Button variant="default" onClick={() => setLimit(MAX_LIMIT)}>
              Show older activity
            </Button>
          ) : (
            service === undefined && 'To find older activity, choose a date or add words to the filter.'
          )}
        </div>
      )}
    </>
  )
}
