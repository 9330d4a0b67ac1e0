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
import { useClusterSelect } from '../../api/cluster.ts'
import { useAct } from '../actions/useAct.tsx'
import { useBlocked } from '../actions/useBlocked.ts'
import { availabilityOf, drainOf, otherRoleOf, removalOf, removalUnfit, roleUnfit } from './nodeWords.ts'
import classes from './NodeMenu.module.css'

export interface NodeMenuProps {
  readonly node: SwarmNode
  /** Omits the actions that already have a button next to the menu. */
  readonly rest?: boolean
}

/** The menu with its button, for the page header. */
export function NodeMenu(props: NodeMenuProps) {
  return (
    <Menu position="bottom-end" withinPortal>
      <Menu.Target>
        <ActionIcon aria-label={`More actions on ${props.node.hostname}`}>
          <IconDots size={16} stroke={1.6} aria-hidden />
        </ActionIcon>
      </Menu.Target>
      <Menu.Dropdown>
        <NodeMenuItems {...props} />
      </Menu.Dropdown>
    </Menu>
  )
}

export function NodeMenuItems({ node, rest = false }: NodeMenuProps) {
  const act = useAct()
  const blocked = useBlocked()
  const connected = useClusterSelect(({ info }) => info?.nodeId ?? null)
  const managers = useClusterSelect(
    (picture) => picture.nodes.filter(({ role }) => role === 'manager').length,
  )
  const { availability, role } = node
  const unfit = { role: roleUnfit([node], managers), removal: removalUnfit([node], connected) }
  const item = (Icon: typeof IconDots, words: string, action: ActionInput, why: string | null = null) => (
    <Menu.Item
      disabled={blocked !== null || why !== null}
      leftSection={<Icon size={15} stroke={1.6} aria-hidden />}
      {...(action.kind === 'node.remove' ? { color: 'red' } : {})}
      onClick={() => act(action)}
    >
      {words}
      {blocked === null && why !== null && <span className={classes.reason}>{why}</span>}
    </Menu.Item>
  )
  return (
    <>
      {blocked !== null && <Menu.Label>{blocked}</Menu.Label>}
      {!rest && availability !== 'drain' && item(IconTransferOut, 'Drain…', drainOf(node))}
      {!rest && availability !== 'pause' && item(IconPlayerPause, 'Pause…', availabilityOf(node, 'pause'))}
      {!rest &&
        availability !== 'active' &&
        item(IconPlayerPlay, 'Activate…', availabilityOf(node, 'active'))}
      {!rest &&
        (role === 'worker'
          ? item(IconArrowBigUpLine, 'Promote…', otherRoleOf(node), unfit.role)
          : item(IconArrowBigDownLine, 'Demote…', otherRoleOf(node), unfit.role))}
      {item(IconTrash, 'Remove…', removalOf(node), unfit.removal)}
    </>
  )
}
