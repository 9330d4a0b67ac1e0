// The action menu for a node, used in table rows and in the header of the node page.
import {
  IconArrowBigDownLine,
  IconArrowBigUpLine,
  IconPlayerPause,
  IconPlayerPlay,
  IconTransferOut,
  IconTrash,
} from '@tabler/icons-react'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { useClusterSelect } from '#api/clusterHooks.ts'
import {
  toAvailabilityAction,
  toDrainAction,
  toRoleAction,
  toRemoveAction,
  getRemoveDisabledReason,
  getRoleDisabledReason,
} from '../nodeConnections/nodeHelpers.ts'
import { ActionMenuItems, HeaderActions, type ObjectActions } from '#ui/page/ObjectActions.tsx'
import { useActionItem } from '../actions/useActionItem.ts'

interface NodeMenuProps {
  readonly node: SwarmNode
}

/** The menu in the page header. It omits the actions of `NodeButtons`. */
export function NodeMenu({ node }: NodeMenuProps) {
  return <HeaderActions name={node.hostname} actions={useNodeActions(node)} />
}

export function NodeMenuItems({ node }: NodeMenuProps) {
  return <ActionMenuItems actions={useNodeActions(node)} />
}

function useNodeActions(node: SwarmNode): ObjectActions {
  const opens = useActionItem()
  const connectedNodeId = useClusterSelect(({ info }) => info?.nodeId ?? null)
  const managerCount = useClusterSelect(
    (state) => state.nodes.filter(({ role }) => role === 'manager').length,
  )
  const { availability, role } = node
  const isRowOnly = true
  return [
    availability !== 'drain' && {
      label: 'Drain…',
      icon: IconTransferOut,
      isRowOnly,
      ...opens(toDrainAction(node)),
    },
    availability !== 'pause' && {
      label: 'Pause…',
      icon: IconPlayerPause,
      isRowOnly,
      ...opens(toAvailabilityAction(node, 'pause')),
    },
    availability !== 'active' && {
      label: 'Activate…',
      icon: IconPlayerPlay,
      isRowOnly,
      ...opens(toAvailabilityAction(node, 'active')),
    },
    {
      ...(role === 'worker'
        ? { label: 'Promote…', icon: IconArrowBigUpLine }
        : { label: 'Demote…', icon: IconArrowBigDownLine }),
      group: 'role',
      isRowOnly,
      ...opens(toRoleAction(node), getRoleDisabledReason([node], managerCount)),
    },
    {
      label: 'Remove…',
      icon: IconTrash,
      isDestructive: true,
      ...opens(toRemoveAction(node), getRemoveDisabledReason([node], connectedNodeId)),
    },
  ]
}
