// Merges the logs of several services in chronological order. The selection is stored in the URL.
import { MultiSelect } from '@mantine/core'
import { useMemo } from 'react'
import { useSearchParams } from 'react-router'
import { address } from '../../api/addresses.ts'
import { useCluster } from '../../api/cluster.ts'
import { DetailHead } from '../../ui/DetailHead.tsx'
import { DetailPage } from '../../ui/DetailPage.tsx'
import { EmptyState } from '../../ui/EmptyState.tsx'
import { LogsPane } from '../logs/LogsPane.tsx'
import classes from './LogsPage.module.css'

/** The limit for one log request. */
const most = 40

export function LogsPage() {
  const { connection, services } = useCluster()
  const [params, setParams] = useSearchParams()
  const chosen = services.filter((service) => params.getAll('service').includes(service.name)).slice(0, most)
  return (
    <DetailPage
      head={
        <DetailHead
          crumb={{ label: 'Services', to: address.services(connection.id) }}
          title="Logs"
          actions={
            <MultiSelect
              className={classes.services}
              classNames={{ input: classes.chosen ?? '' }}
              aria-label="Services"
              placeholder="Add a service"
              data={services.map((service) => service.name)}
              value={chosen.map((service) => service.name)}
              maxValues={most}
              searchable
              onChange={(names) =>
                setParams(new URLSearchParams(names.map((name) => ['service', name])), { replace: true })
              }
            />
          }
        />
      }
    >
      {chosen.length === 0 ? (
        <EmptyState title="No services selected">Select services to view their combined logs.</EmptyState>
      ) : (
        <Together ids={chosen.map((service) => service.id).join(' ')} />
      )}
    </DetailPage>
  )
}

function Together({ ids }: { readonly ids: string }) {
  const target = useMemo(() => ({ kind: 'services' as const, ids: ids.split(' ') }), [ids])
  return (
    <div className={classes.logs}>
      <LogsPane target={target} />
    </div>
  )
}
