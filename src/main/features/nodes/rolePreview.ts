// Previews how a promotion or demotion affects the quorum and services with role constraints.
import type { ActionOf } from '../../../shared/actions/index.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import { movedMeanwhile } from '../services/index.ts'
import { commandsOnNode } from './nodeInCommands.ts'
import { consequence, counted } from '../../core/actions/consequence.ts'
import type { PreviewBody } from '../../core/actions/define.ts'
import { demotionOf, guardQuorum } from './quorum.ts'
import { growing, lead, shrinking } from './quorumWords.ts'
import { roleEffects, type RoleScene } from './roleEffects.ts'

export type RoleAction = ActionOf<'node.role'>

export interface Connected {
  /** Id of the node that Swarmdeck is connected to. */
  readonly connected: string | null
}

/**
 * Errors: `engine.conflict` if the role no longer matches `from`; `swarm.quorumAtRisk` if an unforced demotion
 * would break the quorum; `swarm.lastManager`.
 */
export function rolePreview(action: RoleAction, scene: RoleScene & Connected): PreviewBody {
  const { role, from, force } = action
  const { node, nodes } = scene
  const { hostname } = node
  refuseRole(node, from)
  const verb = role === 'manager' ? 'Promote' : 'Demote'
  const common = {
    subject: hostname,
    title: `${verb} ${hostname} to ${role}?`,
    commands: commandsOnNode(action, node, nodes.values()),
    confirm: `${verb} ${hostname}`,
  }
  if (node.role === role) {
    return {
      ...common,
      intro: '',
      consequences: [consequence('idle', 'Nothing changes.', `${hostname} is already a ${role}.`)],
      destructive: false,
      typedName: null,
      note: null,
    }
  }
  if (role === 'manager') {
    return {
      ...common,
      intro: '',
      consequences: [...growing(node, nodes.values()), ...roleEffects(scene, role)],
      destructive: false,
      typedName: null,
      note: 'Can be undone with Demote.',
    }
  }
  const demotion = demotionOf(nodes.values(), node.id)
  guardQuorum(`Demoting ${hostname}`, demotion, force)
  const isLost = node.id === scene.connected
  return {
    ...common,
    intro: `${hostname} is one of ${counted(demotion.before.managers, 'manager')}.`,
    consequences: [
      ...shrinking(demotion),
      ...lead(node, nodes.values(), scene.connected),
      ...roleEffects(scene, role),
    ],
    destructive: true,
    typedName: hostname,
    note: isLost ? 'Can be undone with Promote, through another manager.' : 'Can be undone with Promote.',
  }
}

export function refuseRole({ hostname, role }: SwarmNode, from: RoleAction['from']): void {
  if (from !== undefined && from !== role) throw movedMeanwhile(`The role of ${hostname}`, from, role)
}
