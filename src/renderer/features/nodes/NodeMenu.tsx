// The action menu for a node, used in table rows and in the header of the node page.
import { ActionIcon, Menu } from '@mantine/core'
import {
  IconArrowBigDownLine,
  IconArrowBigUpLine,
  IconDots,
  IconPlayerPause,
  IconPlayerPlay,
  IconTransferOut,
  IconTrash,
} from '@tabler/icons-react'
import type { ActionInput } from '../../../shared/actions/index.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import { useClusterSelect } from '../../api/clusterHooks.ts'
import { useActionDialog } from '../actions/useActionDialog.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import {
  toAvailabilityAction,
  toDrainAction,
  toRoleAction,
  toRemoveAction,
  getRemoveDisabledReason,
  getRoleDisabledReason,
} from '../nodeConnections/nodeHelpers.ts'
import classes from './NodeMenu.module.css'

export interface NodeMenuProps {
  readonly node: SwarmNode
  /** Omits the actions that already have a button next to the menu. */
  readonly overflowOnly?: boolean
}

/** The node menu together with the button that opens it. Used in the page header. */
export function NodeMenu(props: NodeMenuProps) {
  return (
    <Menu position="bottom-end" withinPortal>
      <Menu.Target>
        <ActionIcon aria-label={`More actions for ${props.node.hostname}`}>
          <IconDots size={16} stroke={1.6} aria-hidden />
        </ActionIcon>
      </Menu.Target>
      <Menu.Dropdown>
        <NodeMenuItems {...props} />
      </Menu.Dropdown>
    </Menu>
  )
}

export function NodeMenuItems({ node, overflowOnly = false }: NodeMenuProps) {
  const act = useActionDialog()
  const blocked = useDisabledReason()
  const connectedNodeId = useClusterSelect(({ info }) => info?.nodeId ?? null)
  const managerCount = useClusterSelect(
    (state) => state.nodes.filter(({ role }) => role === 'manager').length,
  )
  const { availability, role } = node
  const disabledReasons = {
    role: getRoleDisabledReason([node], managerCount),
    removal: getRemoveDisabledReason([node], connectedNodeId),
  }
  const renderItem = (
    Icon: typeof IconDots,
    label: string,
    action: ActionInput,
    reason: string | null = null,
  ) => (
    <Menu.Item
      disabled={blocked !== null || reason !== null}
      leftSection={<Icon size={15} stroke={1.6} aria-hidden />}
      {...(action.kind === 'node.remove' ? { color: 'red' } : {})}
      onClick={() => act(action)}
    >
      {label}
      {blocked === null && reason !== null && <span className={classes.reason}>{reason}</span>}
    </Menu.Item>
  )
  return (
    <>
      {blocked !== null && <Menu.Label>{blocked}</Menu.Label>}
      {!overflowOnly &&
        availability !== 'drain' &&
        renderItem(IconTransferOut, 'Drain…', toDrainAction(node))}
      {!overflowOnly &&
        availability !== 'pause' &&
        renderItem(IconPlayerPause, 'Pause…', toAvailabilityAction(node, 'pause'))}
      {!overflowOnly &&
        availability !== 'active' &&
        renderItem(IconPlayerPlay, 'Activate…', toAvailabilityAction(node, 'active'))}
      {!overflowOnly &&
        (role === 'worker'
          ? renderItem(IconArrowBigUpLine, 'Promote…', toRoleAction(node), disabledReasons.role)
          : renderItem(IconArrowBigDownLine, 'Demote…', toRoleAction(node), disabledReasons.role))}
      {renderItem(IconTrash, 'Remove…', toRemoveAction(node), disabledReasons.removal)}
    </>
  )
}
