import type { Consequence } from '../../../shared/model/operation.ts'
import { shellLine } from '../../../shared/text/shellQuote.ts'
import { lastActive } from './availabilityPreview.ts'
import { nodeInCommands } from './nodeInCommands.ts'
import { consequence, counted, listed } from '../../core/actions/consequence.ts'
import type { Work } from '../../core/jobs/inPortions.ts'
import { drainPlan, type DrainScene } from './drainPlan.ts'
import { emptying, placesOf } from './drainWords.ts'
import type { PreviewBody } from '../../core/actions/define.ts'
import { demotionOf } from './quorum.ts'
import { lead, shrinking } from './quorumWords.ts'
import { isAnother, type Reach } from './reach.ts'
import { removePlan, type RemoveAction, type RemovePlan, type RemoveScene } from './removePlan.ts'

/** Errors: see `planRemoval`. */
export function* removePreview(
  action: RemoveAction,
  scene: DrainScene & RemoveScene,
  reach: Reach | null,
): Work<PreviewBody> {
  const { node, nodes } = scene
  const { hostname } = node
  const plan = removePlan(action, scene, reach)
  const demotion = demotionOf(nodes.values(), node.id)
  const drained = yield* drainPlan(scene)
  const address = reach?.kind === 'reached' ? reach.address : null
  return {
    subject: hostname,
    title: `Remove ${hostname} from the swarm?`,
    intro: plan.demote ? `${hostname} is one of ${counted(demotion.before.managers, 'manager')}.` : '',
    consequences: [
      ...(plan.demote ? [...shrinking(demotion), ...lead(node, nodes.values(), null)] : []),
      ...(plan.drain ? [...emptying(node, drained, null), ...lastActive(scene, scene.together)] : []),
      ...leaving(hostname, plan, reach),
      consequence(
        'ok',
        'Images, volumes and stopped containers stay on the server.',
        localVolumes(drained.moves.flatMap(({ leaves }) => leaves)),
      ),
      consequence('idle', 'The node’s entry and labels are deleted.', 'The server can rejoin as a new node.'),
    ],
    commands: removeCommands(nodeInCommands(node, nodes.values()), plan, address, action.force),
    confirm: `Remove ${hostname}`,
    destructive: true,
    typedName: hostname,
    places: plan.drain ? placesOf(drained) : [],
    note: 'Cannot be undone.',
  }
}

function localVolumes(names: readonly string[]): string {
  const all = [...new Set(names)]
  if (all.length === 0) return ''
  return `This includes ${listed(all)}: ${all.length === 1 ? 'its task starts with an empty volume' : 'their tasks start with empty volumes'} on another node.`
}

function leaving(hostname: string, { leave, cutOff, where }: RemovePlan, reach: Reach | null): Consequence[] {
  switch (leave) {
    case 'told': {
      const told = reach?.kind === 'reached' ? `Swarmdeck sends the command to ${reach.address}.` : ''
      return [
        cutOff
          ? consequence(
              'hold',
              `${hostname} is reported as down but is still running, so it is forced to leave.`,
              `${told} Its remaining swarm containers stop.`,
            )
          : consequence('hold', `${hostname} leaves the swarm.`, told),
      ]
    }
    case 'down':
      return [
        consequence(
          'warn',
          `${hostname} is down and cannot be told to leave.`,
          `${whyUntold(reach)}If it comes back, it will still consider itself a member. Run docker swarm leave --force on it then.`,
        ),
      ]
    case 'replaced':
      return [
        consequence(
          'ok',
          `${hostname} is down, so only its entry is removed.`,
          `${reach?.kind === 'failed' && isAnother(reach.error) ? reach.error.message : 'Another node has the same name or address, probably because the server rejoined.'} The other node is not affected.`,
        ),
      ]
    case 'unreached':
      return [
        consequence(
          'warn',
          `${hostname} will still consider itself a member of the swarm.`,
          `${reach?.kind === 'failed' ? `${reach.error.message} ` : ''}Run docker swarm leave ${where}.`,
        ),
      ]
    default:
      return leave
  }
}

/** Omits identity errors, because a locked node does not report its id and may well be the right one. */
const whyUntold = (reach: Reach | null): string =>
  reach?.kind === 'failed' && reach.error.code !== 'nodeLink.otherMachine' ? `${reach.error.message} ` : ''

/**
 * The Docker CLI equivalent of a removal.
 * @param node hostname or id
 * @param address for example `root@10.0.0.13`, or null if unknown
 */
export function removeCommands(
  node: string,
  { demote, drain, cutOff, leave }: RemovePlan,
  address: string | null,
  force: boolean,
): string[] {
  const leaveWords = ['docker', 'swarm', 'leave', ...(cutOff ? ['--force'] : [])]
  return [
    ...(demote ? [shellLine(['docker', 'node', 'demote', node])] : []),
    ...(drain ? [shellLine(['docker', 'node', 'update', '--availability', 'drain', node])] : []),
    ...(leave === 'told' ? [shellLine(['ssh', ...sshWords(address ?? node), ...leaveWords])] : []),
    shellLine(['docker', 'node', 'rm', ...(force ? ['--force'] : []), node]),
  ]
}

/** Converts an address with jump hosts, such as `a through b, c`, to ssh arguments. */
function sshWords(address: string): string[] {
  const [target = '', hops] = address.split(' through ')
  const [, host = target, port] = /^(.*[^:\]]):(\d+)$/.exec(target) ?? []
  return [
    ...(hops === undefined ? [] : ['-J', hops.split(', ').join(',')]),
    ...(port === undefined ? [] : ['-p', port]),
    host,
  ]
}
