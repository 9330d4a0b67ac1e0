import { Button } from '@mantine/core'
import { IconPlus } from '@tabler/icons-react'
import { useMemo } from 'react'
import { Link } from 'react-router'
import { address } from '#api/pageUrls.ts'
import { useCluster, useConnectionId } from '#api/clusterHooks.ts'
import { useThrottledMetrics } from '#api/useMetrics.ts'
import { EmptyState } from '#ui/page/EmptyState.tsx'
import { ListPage } from '#ui/page/ListPage.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import type { PaneProps } from '#ui/table/DataTable.tsx'
import { DetailsPaneLayout, PaneList } from '#ui/table/DetailsPaneLayout.tsx'
import { MetricsPane } from '../metrics/MetricsPane.tsx'
import { InactiveStacks } from './InactiveStacks.tsx'
import { StackFacts, StackServices } from './StackPage.tsx'
import { stackColumns } from './stackColumns.tsx'
import { type StackRow, stackRows } from './stackRows.ts'
import classes from './StacksPage.module.css'
import { stackStatus } from './stackStatus.ts'
import { ActionMenuItems } from '#ui/page/ObjectActions.tsx'
import { useFollowRevisions } from './useFollowRevisions.ts'
import { useStackActions } from './useStackActions.ts'
import { NodeProjects } from './NodeProjects.tsx'

const nameOf = (stack: StackRow): string => stack.name
const menu = (stack: StackRow) => <StackMenuItems stack={stack} />

export function StacksPage() {
  const { connection, services, networks, health } = useCluster()
  const rows = useMemo(() => stackRows(services, networks, health?.reasons), [services, networks, health])
  const names = useMemo(() => rows.map(nameOf), [rows])
  const sortMetrics = useThrottledMetrics()
  const columns = useMemo(() => stackColumns(connection.id, sortMetrics), [connection.id, sortMetrics])
  const newStack = (
    <Button
      variant="default"
      component={Link}
      to={address.deploy(connection.id)}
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
      menu={menu}
      pane={StackPane}
      create={newStack}
      empty={
        <EmptyState title="No stacks are running" action={newStack}>
          A stack is a group of services defined in a Compose file. Create one here. Stacks deployed with
          “docker stack deploy” also appear in this list.
        </EmptyState>
      }
    >
      {connection.stacks === undefined && <NodeProjects connectionId={connection.id} />}
      <InactiveStacks connectionId={connection.id} runningStacks={names} />
    </ListPage>
  )
}

/** Shows the selected stack's services and metrics next to the stack list in wide windows. */
function StackPane({ row: stack, isBeside, onClose }: PaneProps<StackRow>) {
  const connectionId = useConnectionId()
  const { name, services } = stack
  useFollowRevisions(connectionId, name)
  return (
    <DetailsPaneLayout
      label={`Details of ${name}`}
      status={stackStatus(stack)}
      name={name}
      to={address.stack(connectionId, name)}
      isBeside={isBeside}
      onClose={onClose}
    >
      <StackFacts stack={stack} connectionId={connectionId} />
      <div className={classes.panels}>
        <PaneList rows={services.length}>
          <Panel title="Services" count={services.length} flush grow>
            <StackServices stack={stack} connectionId={connectionId} />
          </Panel>
        </PaneList>
        <Panel title="Metrics" flush grow>
          <MetricsPane subject={{ kind: 'stack', id: name }} name={name} />
        </Panel>
      </div>
    </DetailsPaneLayout>
  )
}

function StackMenuItems({ stack }: { readonly stack: StackRow }) {
  return <ActionMenuItems actions={useStackActions(stack.name, stack)} />
}
