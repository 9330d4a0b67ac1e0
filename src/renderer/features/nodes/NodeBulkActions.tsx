// Buttons that change the availability or role of one or more nodes, or remove them.
import {
  IconArrowBigDownLine,
  IconArrowBigUpLine,
  IconPlayerPause,
  IconPlayerPlay,
  IconTransferOut,
  IconTrash,
} from '@tabler/icons-react'
import type { ActionInput } from '#shared/actions/index.ts'
import type { Availability, SwarmNode } from '#shared/model/swarm/node.ts'
import { useClusterSelect, useHasServers } from '#api/clusterHooks.ts'
import { ActionButton } from '../actions/ActionButton.tsx'
import {
  toAvailabilityAction,
  availabilityVerbs,
  toDrainAction,
  toRoleAction,
  toRemoveAction,
  getRemoveDisabledReason,
  getRoleDisabledReason,
} from '../nodeConnections/nodeHelpers.ts'

export interface NodeBulkActionsProps {
  readonly nodes: readonly SwarmNode[]
}

const icons = { active: IconPlayerPlay, pause: IconPlayerPause, drain: IconTransferOut } as const
const order: readonly Availability[] = ['drain', 'pause', 'active']

/** Shows only the buttons that would change at least one of the nodes. */
export function NodeBulkActions({ nodes }: NodeBulkActionsProps) {
  const connectedNodeId = useClusterSelect(({ info }) => info?.nodeId ?? null)
  return (
    <>
      <NodeButtons nodes={nodes} />
      <ActionButton
        action={nodes.map(toRemoveAction)}
        icon={<IconTrash size={15} stroke={1.6} aria-hidden />}
        color="red"
        disabledReason={getRemoveDisabledReason(nodes, connectedNodeId)}
      >
        Remove…
      </ActionButton>
    </>
  )
}

/** The buttons that change the availability or role of the nodes. */
export function NodeButtons({ nodes }: NodeBulkActionsProps) {
  const hasServers = useHasServers()
  const managerCount = useClusterSelect(
    (state) => state.nodes.filter(({ role }) => role === 'manager').length,
  )
  return (
    <>
      {order.map((availability) => {
        const Icon = icons[availability]
        const affected = nodes.filter((node) => node.availability !== availability)
        if (affected.length === 0) return null
        return (
          <ActionButton
            key={availability}
            action={affected.map((node): ActionInput =>
              availability === 'drain' ? toDrainAction(node) : toAvailabilityAction(node, availability),
            )}
            icon={<Icon size={15} stroke={1.6} aria-hidden />}
          >
            {availabilityVerbs[availability]}…
          </ActionButton>
        )
      })}
      {(['worker', 'manager'] as const).map((role) => {
        const Icon = role === 'worker' ? IconArrowBigUpLine : IconArrowBigDownLine
        const withRole = nodes.filter((node) => node.role === role)
        if (withRole.length === 0 || !hasServers) return null
        return (
          <ActionButton
            key={role}
            action={withRole.map(toRoleAction)}
            icon={<Icon size={15} stroke={1.6} aria-hidden />}
            disabledReason={getRoleDisabledReason(withRole, managerCount)}
          >
            {role === 'worker' ? 'Promote' : 'Demote'}…
          </ActionButton>
        )
      })}
    </>
  )
}
