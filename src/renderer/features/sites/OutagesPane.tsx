// Lists a site's outages, and the gaps in its record.
import { Switch } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useMemo, useState } from 'react'
import { toSiteName, type MonitoredSite, type SitePeriod } from '#shared/model/apps/site.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useConnectionId } from '#api/clusterHooks.ts'
import { address } from '#api/pageUrls.ts'
import { siteOutagesQuery } from '#api/queries.ts'
import { useClusterHost } from '#api/useClusterHost.ts'
import { formatExact, formatSeconds } from '#ui/format.ts'
import { EmptyState } from '#ui/page/EmptyState.tsx'
import { WhenLoaded } from '#ui/page/WhenLoaded.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import type { Column } from '#ui/table/column.ts'
import { DataTable, type PaneProps } from '#ui/table/DataTable.tsx'
import { DetailsPaneLayout } from '#ui/table/DetailsPaneLayout.tsx'
import { RowLink } from '#ui/table/RowLink.tsx'
import { siteStatus } from '../siteChecks/SiteList.tsx'

/** The event that explains an outage can be recorded a little after the first failed check. */
const ACTIVITY_MARGIN_MS = 60_000
const NEWEST_FIRST = { column: 'since', descending: true }

const idOf = ({ since }: SitePeriod): string => since
const isGap = ({ state }: SitePeriod): boolean => state === 'unwatched'
const secondsOf = ({ since, until }: SitePeriod): number => (Date.parse(until) - Date.parse(since)) / 1000
const causeOf = (period: SitePeriod): string =>
  period.causes.join('; ') || (isGap(period) ? 'Not watched' : 'Down')
const toActivityUrl = (connectionId: string, { since }: SitePeriod): string =>
  address.activityUntil(connectionId, Date.parse(since) + ACTIVITY_MARGIN_MS)

export function OutagesPane({ row: site, ...frame }: PaneProps<MonitoredSite>) {
  const connectionId = useConnectionId()
  const name = toSiteName(site.url) || site.service
  const query = useQuery(siteOutagesQuery(useClient(), connectionId, useClusterHost().state, name))
  const [showsGaps, setShowsGaps] = useState(true)
  const rows = useMemo(
    () => (query.data ?? []).filter((each) => showsGaps || !isGap(each)),
    [query.data, showsGaps],
  )
  const columns = useMemo(() => periodColumns(connectionId), [connectionId])
  return (
    <DetailsPaneLayout
      {...frame}
      label={`Outages of ${name}`}
      status={{ status: siteStatus(site), word: site.text }}
      name={name}
      facts="Outages in the last 400 days"
      actions={<Switch label="Show gaps" checked={showsGaps} onChange={() => setShowsGaps(!showsGaps)} />}
    >
      <WhenLoaded query={query} subject="outages">
        <DataTable
          label="Outages"
          rows={rows}
          columns={columns}
          rowId={idOf}
          rowName={causeOf}
          defaultSort={NEWEST_FIRST}
          quiet={isGap}
          href={(period) => toActivityUrl(connectionId, period)}
          empty={
            <EmptyState title="No outages recorded">
              Swarmdeck checks sites only while it is running.
            </EmptyState>
          }
        />
      </WhenLoaded>
    </DetailsPaneLayout>
  )
}

const periodColumns = (connectionId: string): readonly Column<SitePeriod>[] => [
  { id: 'since', label: 'Start', width: 170, sortBy: idOf, cell: ({ since }) => formatExact(since) },
  {
    id: 'duration',
    label: 'Duration',
    width: 150,
    highestFirst: true,
    sortBy: secondsOf,
    cell: (period) => `${period.isPartial ? 'At least ' : ''}${formatSeconds(secondsOf(period))}`,
  },
  {
    id: 'cause',
    label: 'Cause',
    width: 200,
    grow: true,
    cell: (period) => <StatusLabel status={isGap(period) ? 'idle' : 'bad'}>{causeOf(period)}</StatusLabel>,
  },
  {
    id: 'activity',
    label: 'Activity',
    hideLabel: true,
    width: 80,
    cell: (period) => <RowLink to={toActivityUrl(connectionId, period)}>Activity</RowLink>,
  },
]
