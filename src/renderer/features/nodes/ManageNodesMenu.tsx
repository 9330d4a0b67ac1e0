// The Nodes page's menu of actions that concern all nodes.
import { Button, Menu } from '@mantine/core'
import { notifications } from '@mantine/notifications'
import {
  IconChevronDown,
  IconCloudDownload,
  IconKey,
  IconPlugConnected,
  IconScale,
} from '@tabler/icons-react'
import type { Client } from '#shared/contract/index.ts'
import { unevenServices } from '#shared/swarm/unbalancedServices.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { allTasks } from '#api/applyClusterChanges.ts'
import { useCluster, useHasServers } from '#api/clusterHooks.ts'
import { formatCount, formatList, formatPlural } from '#ui/format.ts'
import { notifyError } from '#ui/notice/notifyError.ts'
import { useActionDialog } from '../actions/useActionDialog.tsx'
import { useDisabledReason, useGlobalRoleBlock, useRoleBlock } from '../actions/useDisabledReason.ts'
import { ActionMenuItems } from '#ui/page/ObjectActions.tsx'

/** The maximum number of services in one rebalance. Services with the most tasks to move have priority. */
const MAX_SERVICES_PER_ACTION = 500

interface ManageNodesMenuProps {
  readonly onConnect: () => void
}

export function ManageNodesMenu(props: ManageNodesMenuProps) {
  if (!useHasServers()) return null
  return (
    <Menu position="bottom-end" withinPortal>
      <Menu.Target>
        <Button variant="default" rightSection={<IconChevronDown size={14} stroke={1.6} aria-hidden />}>
          Manage
        </Button>
      </Menu.Target>
      <Menu.Dropdown>
        <Items {...props} />
      </Menu.Dropdown>
    </Menu>
  )
}

function Items({ onConnect }: ManageNodesMenuProps) {
  const client = useClient()
  const act = useActionDialog()
  const { connection, nodes, services, tasksByService } = useCluster()
  const rebalance = () => {
    const names = unevenServices(nodes, services, allTasks(tasksByService)).map(({ service }) => service.name)
    if (names.length === 0) notifications.show({ message: 'The tasks are already balanced.' })
    else act({ kind: 'cluster.rebalance', services: names.slice(0, MAX_SERVICES_PER_ACTION) })
  }
  const items = [
    [IconCloudDownload, 'Update nodes…', useDisabledReason('admin'), () => act({ kind: 'node.update' })],
    [IconScale, 'Rebalance…', useDisabledReason(), rebalance],
    [IconKey, 'Connect nodes…', useGlobalRoleBlock(), onConnect],
    [
      IconPlugConnected,
      'Test connections',
      useRoleBlock(),
      () => void testConnections(client, connection.id),
    ],
  ] as const
  return (
    <ActionMenuItems
      actions={items.map(([icon, label, disabledReason, run]) => ({ icon, label, disabledReason, run }))}
    />
  )
}

async function testConnections(client: Client, connectionId: string): Promise<void> {
  const id = notifications.show({ message: 'Testing the connections', loading: true, autoClose: false })
  try {
    const links = await client.nodes.testLink({ connectionId })
    const failed = links.filter(({ state }) => state.state !== 'ready').map(({ hostname }) => hostname)
    const nodes = formatPlural(links.length, 'node')
    notifications.show(
      failed.length === 0
        ? { color: 'teal', title: `${nodes} responded`, message: 'All connections work.' }
        : {
            color: 'orange',
            title: `${formatCount(links.length - failed.length)} of ${nodes} responded`,
            message: `Could not connect to ${formatList(failed, 5)}. Open a node to see why or to set a custom route.`,
          },
    )
  } catch (error) {
    notifyError(error)
  } finally {
    notifications.hide(id)
  }
}
