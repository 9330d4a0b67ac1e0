// Buttons that change the availability or role of one or more nodes, or remove them.
import {
  IconArrowBigDownLine,
  IconArrowBigUpLine,
  IconPlayerPause,
  IconPlayerPlay,
  IconTransferOut,
  IconTrash,
} from '@tabler/icons-react'
import type { ActionInput } from '../../../shared/actions/index.ts'
import type { Availability, SwarmNode } from '../../../shared/model/node.ts'
import { useClusterSelect } from '../../api/cluster.ts'
import { ActionButton } from '../actions/ActionButton.tsx'
import {
  availabilityOf,
  availabilityVerbs,
  drainOf,
  otherRoleOf,
  removalOf,
  removalUnfit,
  roleUnfit,
} from './nodeWords.ts'

export interface NodeBulkProps {
  readonly nodes: readonly SwarmNode[]
}

const icons = { active: IconPlayerPlay, pause: IconPlayerPause, drain: IconTransferOut } as const
const order: readonly Availability[] = ['drain', 'pause', 'active']

/** Shows only the buttons that would change at least one of the nodes. */
export function NodeBulk({ nodes }: NodeBulkProps) {
  const connected = useClusterSelect(({ info }) => info?.nodeId ?? null)
  return (
    <>
      <NodeButtons nodes={nodes} />
      <ActionButton
        action={nodes.map(removalOf)}
        icon={<IconTrash size={15} stroke={1.6} aria-hidden />}
        color="red"
        unfit={removalUnfit(nodes, connected)}
      >
        Remove
      </ActionButton>
    </>
  )
}

/** All buttons except Remove. */
export function NodeButtons({ nodes }: NodeBulkProps) {
  const managers = useClusterSelect(
    (picture) => picture.nodes.filter(({ role }) => role === 'manager').length,
  )
  return (
    <>
      {order.map((availability) => {
        const Icon = icons[availability]
        const others = nodes.filter((node) => node.availability !== availability)
        if (others.length === 0) return null
        return (
          <ActionButton
            key={availability}
            action={others.map((node): ActionInput =>
              availability === 'drain' ? drainOf(node) : availabilityOf(node, availability),
            )}
            icon={<Icon size={15} stroke={1.6} aria-hidden />}
          >
            {availabilityVerbs[availability]}
          </ActionButton>
        )
      })}
      {(['worker', 'manager'] as const).map((role) => {
        const Icon = role === 'worker' ? IconArrowBigUpLine : IconArrowBigDownLine
        const same = nodes.filter((node) => node.role === role)
        if (same.length === 0) return null
        return (
          <ActionButton
            key={role}
            action={same.map(otherRoleOf)}
            icon={<Icon size={15} stroke={1.6} aria-hidden />}
            unfit={roleUnfit(same, managers)}
          >
            {role === 'worker' ? 'Promote' : 'Demote'}
          </ActionButton>
        )
      })}
    </>
  )
}
