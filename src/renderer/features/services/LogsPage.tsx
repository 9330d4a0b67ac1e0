// Merges the logs of several services in chronological order. The selected services are stored in the URL.
import { MultiSelect } from '@mantine/core'
import { useMemo } from 'react'
import { useSearchParams } from 'react-router'
import { address } from '#api/pageUrls.ts'
import { useCluster } from '#api/clusterHooks.ts'
import { DetailHeader } from '#ui/page/DetailHeader.tsx'
import { DetailPage } from '#ui/page/DetailPage.tsx'
import { EmptyState } from '#ui/page/EmptyState.tsx'
import { LogsPane } from '../logs/LogsPane.tsx'
import classes from './LogsPage.module.css'

/** The maximum number of services in one log request. */
const MAX_SERVICES = 40

export function LogsPage() {
  const { connection, services } = useCluster()
  const [params, setParams] = useSearchParams()
  const selected = services
    .filter((service) => params.getAll('service').includes(service.name))
    .slice(0, MAX_SERVICES)
  return (
    <DetailPage
      head={
        <DetailHeader
          crumb={{ label: 'Services', to: address.services(connection.id) }}
          title="Logs"
          actions={
            <MultiSelect
              className={classes.services}
              classNames={{ input: classes.chosen ?? '' }}
              aria-label="Services"
              placeholder="Add a service"
              data={services.map((service) => service.name)}
              value={selected.map((service) => service.name)}
              maxValues={MAX_SERVICES}
              searchable
              onChange={(names) =>
                setParams(new URLSearchParams(names.map((name) => ['service', name])), { replace: true })
              }
            />
          }
        />
      }
    >
      {selected.length === 0 ? (
        <EmptyState title="No services selected">Select services to view their combined logs.</EmptyState>
      ) : (
        <MergedLogs ids={selected.map((service) => service.id).join(' ')} />
      )}
    </DetailPage>
  )
}

function MergedLogs({ ids }: { readonly ids: string }) {
  const target = useMemo(() => ({ kind: 'services' as const, ids: ids.split(' ') }), [ids])
  return (
    <div className={classes.logs}>
      <LogsPane target={target} />
    </div>
  )
}
