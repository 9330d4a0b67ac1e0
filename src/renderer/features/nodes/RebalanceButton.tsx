import { notifications } from '@mantine/notifications'
import { IconScale } from '@tabler/icons-react'
import { useCallback, useMemo } from 'react'
import { unevenServices } from '../../../shared/swarm/unbalancedServices.ts'
import { allTasks } from '../../api/applyClusterChanges.ts'
import { useCluster } from '../../api/clusterHooks.ts'
import { ToolButton } from '../../ui/ToolButton.tsx'
import { useActionDialog } from '../actions/useActionDialog.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'

/**
 * If the cluster has more services than this, the task distribution is checked only when the user clicks the
 * button. Checking on every cluster update would be too slow.
 */
const MAX_LIVE_CHECK_SERVICES = 500
/** The maximum number of services in one rebalance. Services with the most tasks to move have priority. */
const MAX_SERVICES_PER_ACTION = 500
const balancedMessage = 'Already balanced'

export function RebalanceButton() {
  const { nodes, services, tasksByService } = useCluster()
  const findUnbalanced = useCallback(
    () => unevenServices(nodes, services, allTasks(tasksByService)).map(({ service }) => service.name),
    [nodes, services, tasksByService],
  )
  const isBalanced = useMemo(
    () => services.length <= MAX_LIVE_CHECK_SERVICES && findUnbalanced().length === 0,
    [services, findUnbalanced],
  )
  const act = useActionDialog()
  const rebalance = (): void => {
    const names = findUnbalanced()
    if (names.length === 0) notifications.show({ message: balancedMessage })
    else act({ kind: 'cluster.rebalance', services: names.slice(0, MAX_SERVICES_PER_ACTION) })
  }
  const blocked = useDisabledReason()
  return (
    <ToolButton
      label="Rebalance"
      reason={blocked ?? (isBalanced ? balancedMessage : null)}
      onClick={rebalance}
    >
      <IconScale size={16} stroke={1.6} aria-hidden />
    </ToolButton>
  )
}
