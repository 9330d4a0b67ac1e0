// Shows the topology as a table, with one row per service and columns for its networks and nodes.
import type { ReactNode } from 'react'
import { useMemo } from 'react'
import { address } from '#api/pageUrls.ts'
import { useConnectionId } from '#api/clusterHooks.ts'
import { Dash } from '#ui/Dash.tsx'
import { EmptyState } from '#ui/page/EmptyState.tsx'
import { ListPage } from '#ui/page/ListPage.tsx'
import { ObjectName } from '#ui/ObjectName.tsx'
import { serviceStatus } from '#ui/status/status.ts'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import type { Column, Facet } from '#ui/table/column.ts'
import { RowLink } from '#ui/table/RowLink.tsx'
import { findReachableServices, type LinkedService, type Topology } from './topology.ts'

export interface TopologyTableProps {
  readonly topology: Topology
  readonly facets: readonly Facet<LinkedService>[]
  readonly end: ReactNode
}

const idOf = ({ service }: LinkedService): string => service.id
const nameOf = ({ service }: LinkedService): string => service.name

export function TopologyTable({ topology, facets, end }: TopologyTableProps) {
  const connectionId = useConnectionId()
  const columns = useMemo(() => columnsOf(topology, connectionId), [topology, connectionId])
  return (
    <ListPage
      title="Topology"
      rows={topology.services}
      columns={columns}
      facets={facets}
      rowId={idOf}
      rowName={nameOf}

      href={({ service }) => address.service(connectionId, service.name)}
      create={end}
      empty={
        <EmptyState title="No services yet">
          Each service will be listed here with its networks and the nodes it runs on.
        </EmptyState>
      }
    />
  )
}

function columnsOf(topology: Topology, connectionId: string): readonly Column<LinkedService>[] {
  const nodes = new Map(topology.nodes.map((node) => [node.id, node]))
  const getPlacements = ({ taskCounts }: LinkedService) =>
    [...taskCounts].flatMap(([id, tasks]) => {
      const node = nodes.get(id)
      return node === undefined ? [] : [{ id, tasks, name: node.hostname }]
    })
  const links = (items: readonly { readonly key: string; readonly to: string; readonly text: string }[]) => (
    <span title={items.map(({ text }) => text).join('\n')}>
      {items.map(({ key, to, text }, index) => (
        <span key={key}>
          {index > 0 && ', '}
          <RowLink to={to} className="quiet">
            {text}
          </RowLink>
        </span>
      ))}
    </span>
  )
  return [
    {
      id: 'name',
      label: 'Service',
      width: 200,
      characters: ({ service }) => service.name.length,
      hideable: false,
      sortBy: nameOf,
      cell: ({ service }) => (
        <RowLink to={address.service(connectionId, service.name)}>
          <ObjectName name={service.name} stack={service.stack} />
        </RowLink>
      ),
    },
    {
      id: 'status',
      label: 'Status',
      width: 120,
      priority: 2,
      sortBy: ({ service }) => serviceStatus(service).word,
      cell: ({ service }) => {
        const { status, word } = serviceStatus(service)
        return <StatusLabel status={status}>{word}</StatusLabel>
      },
    },
    {
      id: 'networks',
      label: 'Networks',
      width: 200,
      characters: ({ networks }) => networks.map(({ name }) => name).join(', ').length,
      sortBy: ({ networks }) => networks.length,
      text: ({ networks }) => networks.map(({ name }) => name).join(' '),
      cell: ({ networks }) =>
        networks.length === 0 ? (
          <Dash label="no networks" />
        ) : (
          links(
            networks.map(({ id, name }) => ({
              key: id,
              to: address.network(connectionId, name),
              text: name,
            })),
          )
        ),
    },
    {
      id: 'reaches',
      label: 'Reaches',
      width: 90,
      align: 'right',
      priority: 1,
      sortBy: (each) => findReachableServices(topology, each).length,
      cell: (each) => (
        <span
          title={findReachableServices(topology, each)
            .map(({ service }) => service.name)
            .join('\n')}
        >
          {findReachableServices(topology, each).length}
        </span>
      ),
    },
    {
      id: 'tasks',
      label: 'Tasks',
      width: 70,
      align: 'right',
      sortBy: ({ tasks }) => tasks.length,
      cell: ({ tasks }) => tasks.length,
    },
    {
      id: 'nodes',
      label: 'Nodes',
      width: 240,
      grow: true,
      sortBy: ({ taskCounts }) => taskCounts.size,
      text: (each) =>
        getPlacements(each)
          .map(({ name }) => name)
          .join(' '),
      cell: (each) =>
        each.taskCounts.size === 0 ? (
          <Dash label="no nodes" />
        ) : (
          links(
            getPlacements(each).map(({ id, name, tasks }) => ({
              key: id,
              to: address.node(connectionId, id),
              text: tasks === 1 ? name : `${name} (${tasks})`,
            })),
          )
        ),
    },
  ]
}
