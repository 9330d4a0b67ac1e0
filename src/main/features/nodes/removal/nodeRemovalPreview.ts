import type { Consequence } from '#shared/state/operation.ts'
import { shellLine } from '#shared/text/shellQuote.ts'
import { describeLastActiveNodes } from '../drain/availabilityPreview.ts'
import { getNodeReference } from '../nodeCommands.ts'
import { consequence, formatList } from '#core/actions/previewText.ts'
import type { SliceableWork } from '#core/jobs/runInSlices.ts'
import { planDrain, type DrainContext } from '../drain/drainPlan.ts'
import { describeDrain, toPlacementRows } from '../drain/drainEffects.ts'
import type { PreviewBody } from '#core/actions/defineAction.ts'
import { simulateDemotion } from '../roles/quorum.ts'
import { describeHandover, describeQuorumAfterDemotion } from '../roles/quorumEffects.ts'
import { isDifferentNode, type NodeReachability } from '../reachability.ts'
import { planRemoval, type RemoveAction, type RemovePlan, type RemoveContext } from './nodeRemovalPlan.ts'
import { findRejoinedNode } from '#shared/swarm/nodeIdentity.ts'

/** Throws the errors of `planRemoval` if the node cannot be removed. */
export function* nodeRemovalPreview(
  action: RemoveAction,
  context: DrainContext & RemoveContext,
  reachability: NodeReachability | null,
  mayHaveFirewallRules = false,
): SliceableWork<PreviewBody> {
  const { node, nodes } = context
  const { hostname } = node
  const plan = planRemoval(action, context, reachability)
  const demotion = simulateDemotion(nodes.values(), node.id)
  const drainPlan = yield* planDrain(context)
  const address = reachability?.kind === 'reached' ? reachability.address : null
  return {
    subject: hostname,
    title: `Remove ${hostname} from the swarm?`,
    intro: `${hostname} will be ${formatList([...(plan.demote ? ['demoted'] : []), ...(plan.drain ? ['drained'] : []), 'removed'])}.`,
    consequences: [
      ...(plan.demote
        ? [...describeQuorumAfterDemotion(demotion), ...describeHandover(node, nodes.values(), null)]
        : []),
      ...(plan.drain
        ? [...describeDrain(node, drainPlan, null), ...describeLastActiveNodes(context, context.together)]
        : []),
      ...describeLeave(hostname, plan, reachability),
      ...(mayHaveFirewallRules
        ? [consequence('ok', `Swarmdeck will delete any firewall rules that it added for ${hostname}.`)]
        : []),
      consequence(
        'ok',
        'Images, volumes and stopped containers will stay on the server.',
        describeLocalVolumes(
          drainPlan.moves.flatMap(({ placed, localVolumes }) => (placed > 0 ? localVolumes : [])),
        ),
      ),
      consequence(
        'idle',
        'The node and its labels will be deleted from the swarm.',
        findRejoinedNode(node.id, nodes.values())
          ? 'You can still copy the labels to the new entry afterward.'
          : 'The server can rejoin as a new node.',
      ),
    ],
    commands: removeCommands(getNodeReference(node, nodes.values()), plan, address, action.force),
    confirm: `Remove ${hostname}`,
    destructive: true,
    typedName: hostname,
    places: plan.drain ? toPlacementRows(drainPlan) : [],
    note: 'Cannot be undone.',
  }
}

function describeLocalVolumes(names: readonly string[]): string {
  const all = [...new Set(names)]
  if (all.length === 0) return ''
  return `This includes ${formatList(all)}. Tasks that use ${all.length === 1 ? 'this volume' : 'these volumes'} will start on another node without the data.`
}

function describeLeave(
  hostname: string,
  { leave, isDown, leaveLocation }: RemovePlan,
  reachability: NodeReachability | null,
): Consequence[] {
  switch (leave) {
    case 'told': {
      const routeNote =
        reachability?.kind === 'reached'
          ? `Swarmdeck will send the leave command to ${reachability.address}.`
          : ''
      return [
        isDown
          ? consequence(
              'hold',
              `${hostname} will be forced to leave the swarm, because it is listed as down but is still running.`,
              `${routeNote} The node’s remaining swarm containers will stop.`,
            )
          : consequence('hold', `${hostname} will leave the swarm.`, routeNote),
      ]
    }
    case 'down':
      return [
        consequence(
          'warn',
          `${hostname} is down, so Swarmdeck cannot run “docker swarm leave” on it.`,
          `${describeConnectionFailure(reachability)}If the node comes back, it will still consider itself a member. In that case, run “docker swarm leave --force” on the node.`,
        ),
      ]
    case 'replaced':
      return [
        consequence(
          'ok',
          `${hostname} is down, so only its entry in the node list will be removed.`,
          `${reachability?.kind === 'failed' && isDifferentNode(reachability.error) ? reachability.error.message : 'Another node has the same name or address, probably because the server rejoined.'} The other node is not affected.`,
        ),
      ]
    case 'unreached':
      return [
        consequence(
          'warn',
          `${hostname} will still consider itself a member of the swarm.`,
          `${reachability?.kind === 'failed' ? `${reachability.error.message} ` : ''}Run docker swarm leave ${leaveLocation}.`,
        ),
      ]
    default:
      return leave
  }
}

/**
 * Returns the connection error to show. Hides `nodeLink.otherMachine` because it can be a false alarm: a
 * locked node does not report its ID, so it looks like a different server.
 */
const describeConnectionFailure = (reachability: NodeReachability | null): string =>
  reachability?.kind === 'failed' && reachability.error.code !== 'nodeLink.otherMachine'
    ? `${reachability.error.message} `
    : ''

/**
 * The Docker CLI equivalent of a removal.
 * @param node the node's hostname or ID
 * @param address the node's SSH address, such as `root@10.0.0.13`, or null if it is unknown
 */
export function removeCommands(
  node: string,
  { demote, drain, isDown, leave }: RemovePlan,
  address: string | null,
  force: boolean,
): string[] {
  const leaveArgs = ['docker', 'swarm', 'leave', ...(isDown ? ['--force'] : [])]
  return [
    ...(demote ? [shellLine(['docker', 'node', 'demote', node])] : []),
    ...(drain ? [shellLine(['docker', 'node', 'update', '--availability', 'drain', node])] : []),
    ...(leave === 'told' ? [shellLine(['ssh', ...toSshArgs(address ?? node), ...leaveArgs])] : []),
    shellLine(['docker', 'node', 'rm', ...(force ? ['--force'] : []), node]),
  ]
}

/** Converts a display address such as `target through jump1, jump2` to ssh arguments. */
function toSshArgs(address: string): string[] {
  const [target = '', hops] = address.split(' through ')
  const [, host = target, port] = /^(.*[^:\]]):(\d+)$/.exec(target) ?? []
  return [
    ...(hops === undefined ? [] : ['-J', hops.split(', ').join(',')]),
    ...(port === undefined ? [] : ['-p', port]),
    host,
  ]
}
