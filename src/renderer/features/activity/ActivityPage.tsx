// The cluster's activity, filtered by type, text and date.
import { Button, SegmentedControl, TextInput } from '@mantine/core'
import { IconSearch } from '@tabler/icons-react'
import { useSearchParams } from 'react-router'
import { useConnectionId } from '#api/clusterHooks.ts'
import { EmptyState } from '#ui/page/EmptyState.tsx'
import { ActivityList } from './ActivityList.tsx'
import { DateField } from './DateField.tsx'
import type { TimelineFilter } from './timeline.ts'
import page from './ActivityPage.module.css'

const typeOptions: readonly { readonly value: TimelineFilter; readonly label: string }[] = [
  { value: 'all', label: 'All' },
  { value: 'events', label: 'Cluster events' },
  { value: 'deeds', label: 'Swarmdeck actions' },
  { value: 'alerts', label: 'Alerts' },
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
        <DateField until={until} onChange={(at) => setParam('until', at === null ? '' : String(at))} />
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
                ? 'No cluster event, Swarmdeck action or alert matches the filter.'
                : 'Swarmdeck records activity only while connected to the cluster.'}
            </EmptyState>
          }
        />
      </div>
    </div>
  )
}
