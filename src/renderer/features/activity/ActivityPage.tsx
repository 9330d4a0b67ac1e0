// The cluster's activity, filtered by type and text.
import { Button, SegmentedControl, TextInput } from '@mantine/core'
import { IconSearch, IconX } from '@tabler/icons-react'
import { useSearchParams } from 'react-router'
import { useConnectionId } from '../../api/clusterHooks.ts'
import { formatExact } from '../../ui/format.ts'
import { EmptyState } from '../../ui/page/EmptyState.tsx'
import { ActivityList } from './ActivityList.tsx'
import type { TimelineFilter } from './timeline.ts'
import page from './ActivityPage.module.css'

const typeOptions: readonly { readonly value: TimelineFilter; readonly label: string }[] = [
  { value: 'all', label: 'All' },
  { value: 'events', label: 'Cluster events' },
  { value: 'deeds', label: 'Swarmdeck actions' },
]

export function ActivityPage() {
  const connectionId = useConnectionId()
  const [params, setParams] = useSearchParams()
  const show = typeOptions.find((each) => each.value === params.get('show'))?.value ?? 'all'
  const filterText = params.get('filter') ?? ''
  const until = new Date(Number(params.get('until') ?? NaN)).toJSON() ?? undefined
  const setParam = (key: string, value: string) =>
    setParams(
      (nextParams) => {
        if (value === '' || value === 'all') nextParams.delete(key)
        else nextParams.set(key, value)
        return nextParams
      },
      { replace: true },
    )
  const isFiltered = show !== 'all' || filterText !== ''
  return (
    <div className={page.page}>
      <div className={page.toolbar}>
        <h1 className={page.title}>Activity</h1>
        <TextInput
          className={page.filter ?? ''}
          aria-label="Filter activity"
          placeholder="Filter"
          leftSection={<IconSearch size={14} stroke={1.6} aria-hidden />}
          value={filterText}
          onChange={(event) => setParam('filter', event.currentTarget.value)}
        />
        <SegmentedControl
          aria-label="Activity type"
          value={show}
          onChange={(value) => setParam('show', value)}
          data={typeOptions.map((each) => ({ ...each }))}
        />
        {until !== undefined && (
          <Button
            variant="default"
            title="Show the latest activity"
            rightSection={<IconX size={14} aria-hidden />}
            onClick={() => setParam('until', '')}
          >
            Until {formatExact(until)}
          </Button>
        )}
      </div>
      <div className={page.days}>
        <ActivityList
          connectionId={connectionId}
          show={show}
          typed={filterText}
          until={until}
          empty={
            <EmptyState
              title={
                isFiltered ? 'No matching activity' : until ? 'No activity until then' : 'No activity yet'
              }
              action={
                isFiltered ? (
                  <Button variant="default" onClick={() => setParams({}, { replace: true })}>
                    Clear the filter
                  </Button>
                ) : undefined
              }
            >
              {isFiltered
                ? 'No cluster event or Swarmdeck action matches the filter.'
                : 'Swarmdeck records activity only while connected to the cluster.'}
            </EmptyState>
          }
        />
      </div>
    </div>
  )
}
