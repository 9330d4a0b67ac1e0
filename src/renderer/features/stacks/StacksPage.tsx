// Lists the cluster's stacks.
import { Button } from '@mantine/core'
import { IconPlus } from '@tabler/icons-react'
import { useMemo } from 'react'
import { Link } from 'react-router'
import { address } from '../../api/addresses.ts'
import { useCluster } from '../../api/cluster.ts'
import { useThrottledMetrics } from '../../api/metrics.ts'
import { EmptyState } from '../../ui/EmptyState.tsx'
import { ListPage } from '../../ui/ListPage.tsx'
import { InactiveStacks } from './InactiveStacks.tsx'
import { StackPane } from './StackPane.tsx'
import { stackColumns } from './stackColumns.tsx'
import { stackRows, type StackRow } from './stackRows.ts'

const nameOf = (stack: StackRow): string => stack.name

export function StacksPage() {
  const { connection, services, networks } = useCluster()
  const rows = useMemo(() => stackRows(services, networks), [services, networks])
  const names = useMemo(() => rows.map(nameOf), [rows])
  const sortMetrics = useThrottledMetrics()
  const columns = useMemo(() => stackColumns(connection.id, sortMetrics), [connection.id, sortMetrics])
  const newStack = (
    <Button
      component={Link}
      to={address.newStack(connection.id)}
      leftSection={<IconPlus size={15} stroke={1.8} aria-hidden />}
    >
      New stack
    </Button>
  )
  return (
    <ListPage
      title="Stacks"
      rows={rows}
      columns={columns}
      rowId={nameOf}
      rowName={nameOf}

      href={(stack) => address.stack(connection.id, stack.name)}
      pane={StackPane}
      create={newStack}
      empty={
        <EmptyState title="No stacks are running" action={newStack}>
          A stack is a group of services defined in a Compose file. Create one here. Stacks deployed with
          docker stack deploy also appear in this list.
        </EmptyState>
      }
    >
      <InactiveStacks connectionId={connection.id} runningStacks={names} />
    </ListPage>
  )
}
