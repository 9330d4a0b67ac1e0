// Previews how a promotion or demotion affects the quorum and services with role constraints.
import type { ActionOf } from '#shared/actions/index.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { staleValueError } from '../../services/index.ts'
import { getNodeCommands } from '../nodeCommands.ts'
import { consequence, pluralize } from '#core/actions/previewText.ts'
import type { PreviewBody } from '#core/actions/defineAction.ts'
import { simulateDemotion, guardQuorum, quorumOf } from './quorum.ts'
import {
  describeQuorumAfterPromotion,
  describeHandover,
  describeQuorumAfterDemotion,
  describeRestartRisk,
} from './quorumEffects.ts'
import { describeRoleEffects, type RoleContext } from './roleEffects.ts'

export type RoleAction = ActionOf<'node.role'>

export interface ConnectedNode {
  /** The ID of the node that Swarmdeck is connected to. */
  readonly connected: string | null
}

/**
 * Throws AppError `engine.conflict` if the role no longer matches `from`.
 * Throws AppError `swarm.quorumAtRisk` if a demotion without `force` would break quorum.
 * Throws AppError `swarm.lastManager` if the node is the last manager.
 */
export function rolePreview(action: RoleAction, context: RoleContext & ConnectedNode): PreviewBody {
  const { role, from, force } = action
  const { node, nodes } = context
  const { hostname } = node
  assertRoleUnchanged(node, from)
  const verb = role === 'manager' ? 'Promote' : 'Demote'
  const common = {
    subject: hostname,
    title: `${verb} ${hostname} to ${role}?`,
    commands: getNodeCommands(action, node, nodes.values()),
    confirm: `${verb} ${hostname}`,
  }
  if (node.role === role) {
    return {
      ...common,
      consequences: [consequence('idle', 'Nothing will change.', `${hostname} is already a ${role}.`)],
    }
  }
  if (role === 'manager') {
    return {
      ...common,
      intro: `${hostname} will become one of ${quorumOf(nodes.values()).managers + 1} managers.`,
      consequences: [
        ...describeQuorumAfterPromotion(node, nodes.values()),
        ...describeRoleEffects(context, role),
      ],
      note: 'To undo, demote the node.',
    }
  }
  const demotion = simulateDemotion(nodes.values(), node.id)
  guardQuorum(`Demoting ${hostname}`, demotion, force)
  const isConnectedNode = node.id === context.connected
  return {
    ...common,
    intro: `${hostname} will become a worker, which leaves ${pluralize(demotion.after.managers, 'manager')}.`,
    consequences: [
      ...describeQuorumAfterDemotion(demotion),
      ...describeHandover(node, nodes.values(), context.connected),
      ...describeRoleEffects(context, role),
      ...describeRestartRisk(node),
    ],
    destructive: true,
    typedName: hostname,
    note: isConnectedNode
      ? 'To undo, connect to another manager and promote this node.'
      : 'To undo, promote the node.',
  }
}

export function assertRoleUnchanged({ hostname, role }: SwarmNode, from: RoleAction['from']): void {
  if (from !== undefined && from !== role) throw staleValueError(`The role of ${hostname}`, from, role)
}
