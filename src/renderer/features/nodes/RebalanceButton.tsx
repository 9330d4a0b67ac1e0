import { notifications } from '@mantine/notifications'
import { IconScale } from '@tabler/icons-react'
import { useCallback, useMemo } from 'react'
import { unevenServices } from '../../../shared/swarm/unevenServices.ts'
import { allTasks } from '../../api/applyChanges.ts'
import { useCluster } from '../../api/cluster.ts'
import { ToolButton } from '../../ui/ToolButton.tsx'
import { useAct } from '../actions/useAct.tsx'
import { useBlocked } from '../actions/useBlocked.ts'

/** With more services, checking the balance on every change is too slow, so it is checked on click. */
const mostFollowed = 500
/** The action's limit. Services with the most tasks to move come first. */
const mostAtOnce = 500
const balanced = 'Already balanced'

export function RebalanceButton() {
  const { nodes, services, tasksByService } = useCluster()
  const uneven = useCallback(
    () => unevenServices(nodes, services, allTasks(tasksByService)).map(({ service }) => service.name),
    [nodes, services, tasksByService],
  )
  const isBalanced = useMemo(
    () => services.length <= mostFollowed && uneven().length === 0,
    [services, uneven],
  )
  const act = useAct()
  const rebalance = (): void => {
    const names = uneven()
    if (names.length === 0) notifications.show({ message: balanced })
    else act({ kind: 'cluster.rebalance', services: names.slice(0, mostAtOnce) })
  }
  const blocked = useBlocked()
  return (
    <ToolButton label="Rebalance" reason={blocked ?? (isBalanced ? balanced : null)} onClick={rebalance}>
      <IconScale size={16} stroke={1.6} aria-hidden />
    </ToolButton>
  )
}
