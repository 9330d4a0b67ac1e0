import { Button } from '@mantine/core'
import { IconPlus } from '@tabler/icons-react'
import { useCallback, useMemo } from 'react'
import { Link, useNavigate } from 'react-router'
import type { Service } from '#shared/model/swarm/service.ts'
import { address } from '#api/pageUrls.ts'
import { useCluster } from '#api/clusterHooks.ts'
import { useThrottledMetrics } from '#api/useMetrics.ts'
import { canOpenPage } from '#api/useStackScope.ts'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { EmptyState } from '#ui/page/EmptyState.tsx'
import { ListPage } from '#ui/page/ListPage.tsx'
import { useActionDialog } from '../actions/useActionDialog.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { ServiceBulkActions } from './ServiceBulkActions.tsx'
import { serviceColumns, serviceReason } from './serviceColumns.tsx'
import { serviceFilters } from './serviceFilters.tsx'
import { ServicePane } from './ServicePane.tsx'
import { toScaleAction } from './serviceHelpers.ts'
import { useServiceShortcuts } from './useServiceShortcuts.ts'
import { serviceMenu } from './serviceMenu.tsx'

const idOf = (service: Service): string => service.id
const nameOf = (service: Service): string => service.name
const bulkActions = (services: readonly Service[]) => <ServiceBulkActions services={services} />

export function ServicesPage() {
  const { connection, services, tasksByService, nodesById } = useCluster()
  const metrics = useThrottledMetrics()
  const act = useActionDialog()
  const isReadOnly = useDisabledReason() !== null
  const columns = useMemo(
    () =>
      serviceColumns(
        connection.id,
        true,
        metrics,
        isReadOnly ? undefined : (service) => act(toScaleAction(service)),
      ),
    [connection.id, metrics, isReadOnly, act],
  )
  const facets = useMemo(() => serviceFilters({ tasksByService, nodesById }), [tasksByService, nodesById])
  const onLetter = useServiceShortcuts()
  const reason = useCallback((service: Service) => serviceReason(connection.id, service), [connection.id])
  return (
    <ListPage
      title="Services"
      rows={services}
      columns={columns}
      facets={facets}
      rowId={idOf}
      rowName={nameOf}

      reason={reason}

      href={(service) => address.service(connection.id, service.name)}
      onLetter={onLetter}
      pane={ServicePane}
      menu={serviceMenu}
      bulk={bulkActions}
      create={
        <>
          {canOpenPage(connection, address.metrics(connection.id)) && (
            <Button variant="default" component={Link} to={address.metrics(connection.id)}>
              Metrics
            </Button>
          )}
          <NewServiceButton connectionId={connection.id} />
        </>
      }
      empty={
        <EmptyState title="No services yet" action={<NewServiceButton connectionId={connection.id} />}>
          A service runs an image as one or more tasks and keeps them running on any eligible node.
        </EmptyState>
      }
    />
  )
}

function NewServiceButton({ connectionId }: { readonly connectionId: string }) {
  const navigate = useNavigate()
  const blocked = useDisabledReason('cluster')
  return (
    <DisabledReason reason={blocked}>
      <Button
        variant="default"
        leftSection={<IconPlus size={15} stroke={2} aria-hidden />}
        data-href={address.newService(connectionId)}
        onClick={() => void navigate(address.newService(connectionId))}
      >
        New service
      </Button>
    </DisabledReason>
  )
}
