import { Button } from '@mantine/core'
import { IconPlus } from '@tabler/icons-react'
import { useMemo } from 'react'
import { address } from '#api/pageUrls.ts'
import { useCluster } from '#api/clusterHooks.ts'
import { Dash } from '#ui/Dash.tsx'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { EmptyState } from '#ui/page/EmptyState.tsx'
import { ListPage } from '#ui/page/ListPage.tsx'
import { ObjectName } from '#ui/ObjectName.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import type { Column, Facet } from '#ui/table/column.ts'
import { RowLink } from '#ui/table/RowLink.tsx'
import typography from '#ui/typography.module.css'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { openCreateNetwork } from './CreateNetworkDialog.tsx'
import { networkTraits, type NetworkRow, networkRows } from './networkRows.ts'
import { ActionMenuItems } from '#ui/page/ObjectActions.tsx'
import { useNetworkActions } from './useNetworkActions.ts'
import { createStackColumn } from '#ui/table/stackColumn.tsx'

const idOf = (row: NetworkRow): string => row.network.id
const nameOf = (row: NetworkRow): string => row.network.name
const menu = (row: NetworkRow) => <MenuItems row={row} />
const facets: readonly Facet<NetworkRow>[] = [
  {
    id: 'scope',
    label: 'Scope',
    kind: 'joined',
    of: ({ network }) => network.scope,
    order: ['swarm', 'local', 'global'],
  },
  { id: 'driver', label: 'Driver', kind: 'menu', of: ({ network }) => network.driver },
  { id: 'stack', label: 'Stack', kind: 'menu', of: ({ network }) => network.stack ?? 'no stack' },
]

export function NetworksPage() {
  const { connection, networks, services } = useCluster()
  const rows = useMemo(() => networkRows(networks, services), [networks, services])
  const columns = useMemo(() => networkColumns(connection.id), [connection.id])
  const blocked = useDisabledReason('cluster')
  const create = (
    <DisabledReason reason={blocked}>
      <Button
        variant="default"
        leftSection={<IconPlus size={14} stroke={1.8} aria-hidden />}
        onClick={() => openCreateNetwork(connection.id, networks)}
      >
        New network…
      </Button>
    </DisabledReason>
  )
  return (
    <ListPage
      title="Networks"
      rows={rows}
      columns={columns}
      facets={facets}
      rowId={idOf}
      rowName={nameOf}

      href={({ network }) => address.network(connection.id, network.name)}
      menu={menu}
      create={create}
      empty={
        <EmptyState title="No networks" action={create}>
          An overlay network connects the tasks of services across nodes, and lets them find each other by
          name.
        </EmptyState>
      }
    />
  )
}

function MenuItems({ row: { network, services } }: { readonly row: NetworkRow }) {
  const users = services.map(({ name }) => name)
  return <ActionMenuItems actions={useNetworkActions(network.name, users)} />
}

function networkColumns(connectionId: string): readonly Column<NetworkRow>[] {
  return [
    {
      id: 'name',
      label: 'Name',
      width: 200,
      characters: ({ network }) => network.name.length,
      hideable: false,
      sortBy: ({ network }) => network.name,
      text: ({ network }) => network.id,
      cell: ({ network }) => (
        <RowLink to={address.network(connectionId, network.name)} title={network.id}>
          <ObjectName name={network.name} stack={network.stack} />
        </RowLink>
      ),
    },
    {
      id: 'driver',
      label: 'Driver',
      width: 84,
      sortBy: ({ network }) => network.driver,
      text: ({ network }) => network.driver,
      cell: ({ network }) => network.driver,
    },
    {
      id: 'scope',
      label: 'Scope',
      width: 70,
      sortBy: ({ network }) => network.scope,
      cell: ({ network }) => network.scope,
    },
    {
      id: 'subnets',
      label: 'Subnets',
      width: 150,
      characters: ({ network }) => network.subnets.join(', ').length,
      sortBy: ({ network }) => network.subnets[0] ?? null,
      text: ({ network }) => network.subnets.join(' '),
      cell: ({ network }) =>
        network.subnets.length === 0 ? (
          <Dash label="no subnets" />
        ) : (
          <span className={typography.mono}>{network.subnets.join(', ')}</span>
        ),
    },
    {
      id: 'traits',
      label: 'Traits',
      width: 160,
      characters: ({ network }) => networkTraits(network).join(', ').length,
      priority: 2,
      sortBy: ({ network }) => networkTraits(network).join(' ') || null,
      text: ({ network }) => networkTraits(network).join(' '),
      cell: ({ network }) => networkTraits(network).join(', ') || <Dash label="none" />,
    },
    {
      id: 'services',
      label: 'Services',
      width: 220,
      characters: ({ services }) => services[0]?.name.length ?? 0,
      sortBy: ({ services }) => services.length,
      text: ({ services }) => services.map((service) => service.name).join(' '),
      // If several services are attached, link to the network's page. One link per service would overflow the
      // cell.
      cell: ({ network, services }) => {
        const [first] = services
        if (first === undefined) return <Dash label="no services" />
        return services.length === 1 ? (
          <RowLink to={address.service(connectionId, first.name)} className="quiet">
            {first.name}
          </RowLink>
        ) : (
          <RowLink
            className="quiet"
            to={address.network(connectionId, network.name)}
            title={services.map(({ name }) => name).join('\n')}
          >
            {services.length} services
          </RowLink>
        )
      },
    },
    createStackColumn(connectionId, ({ network }) => network.stack, { width: 110, priority: 3 }),
    {
      id: 'created',
      label: 'Created',
      width: 84,
      align: 'right',
      priority: 4,
      sortBy: ({ network }) => -Date.parse(network.createdAt),
      cell: ({ network }) => <RelativeTime at={network.createdAt} />,
    },
  ]
}
