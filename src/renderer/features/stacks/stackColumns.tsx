// Column definitions for the stack list.
import { address } from '#api/pageUrls.ts'
import type { ThrottledMetrics } from '#api/useMetrics.ts'
import { Dash } from '#ui/Dash.tsx'
import { formatCount } from '#ui/format.ts'
import { Logo } from '#ui/logo/Logo.tsx'
import { findMainImage } from '#ui/logo/logos.ts'
import { ObjectName } from '#ui/ObjectName.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { ReplicaBar } from '#ui/status/ReplicaBar.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import type { Column } from '#ui/table/column.ts'
import { RowLink } from '#ui/table/RowLink.tsx'
import { servicesLoadColumns } from '../metrics/metricColumns.tsx'
import { RestartCount } from '../services/RestartCount.tsx'
import { statusOrder } from '../services/serviceColumns.tsx'
import { addressColumn } from './addressColumn.tsx'
import type { StackRow } from './stackRows.ts'
import { stackStatus } from './stackStatus.ts'

/** @param sortMetrics the metrics by which the CPU and memory columns are sorted */
export function stackColumns(
  connectionId: string,
  sortMetrics: ThrottledMetrics,
): readonly Column<StackRow>[] {
  return [
    {
      id: 'status',
      label: 'Status',
      width: 136,
      hideable: false,
      sortBy: (stack) =>
        statusOrder.findIndex(
          (each) => each === stackStatus({ ...stack, running: 0, deployProblem: undefined }).word,
        ),
      text: (stack) => stackStatus(stack).word,
      cell: (stack) => {
        const { status, word } = stackStatus(stack)
        return <StatusLabel status={status}>{word}</StatusLabel>
      },
    },
    {
      id: 'name',
      label: 'Name',
      width: 110,
      characters: (stack) => stack.name.length + 3,
      hideable: false,
      sortBy: (stack) => stack.name,
      text: ({ services }) => services.map(({ name, image }) => `${name} ${image}`).join(' '),
      cell: (stack) => (
        <RowLink to={address.stack(connectionId, stack.name)}>
          <Logo image={findMainImage(stack.services)} />
          <ObjectName name={stack.name} />
        </RowLink>
      ),
    },
    addressColumn,
    {
      id: 'services',
      label: 'Services',
      width: 90,
      priority: 2,
      align: 'right',
      sortBy: (stack) => stack.services.length,
      cell: (stack) => formatCount(stack.services.length),
    },
    {
      id: 'replicas',
      label: 'Tasks',
      width: 150,
      sortBy: (stack) => stack.desired,
      cell: (stack) => <ReplicaBar running={stack.running} desired={stack.desired} noun="tasks" />,
    },
    ...servicesLoadColumns<StackRow>((stack) => stack.services, sortMetrics).map((column) => ({
      ...column,
      priority: Math.max(1, column.priority ?? 0),
      hidden: column.id === 'diskLoad',
    })),
    {
      id: 'restarts',
      label: 'Restarts',
      width: 72,
      priority: 1,
      align: 'right',
      sortBy: (stack) => stack.restarts,
      cell: (stack) => <RestartCount count={stack.restarts} isAtLeast={stack.restartsAtLeast} />,
    },
    {
      id: 'networks',
      label: 'Networks',
      width: 150,
      characters: (stack) => stack.networks.map((network) => network.name).join(', ').length,
      priority: 4,
      sortBy: (stack) => stack.networks.length,
      text: (stack) => stack.networks.map((network) => network.name).join(' '),
      cell: (stack) =>
        stack.networks.length === 0 ? (
          <Dash label="no networks" />
        ) : (
          stack.networks.map((network) => network.name).join(', ')
        ),
    },
    {
      id: 'updated',
      label: 'Updated',
      width: 90,
      priority: 3,
      align: 'right',
      sortBy: (stack) => -Date.parse(stack.updatedAt),
      cell: (stack) => <RelativeTime at={stack.updatedAt} />,
    },
  ]
}
