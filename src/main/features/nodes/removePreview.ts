// What taking a node out of the swarm would do.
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

/** Errors: those of `removePlan`. */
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
        'Images, volumes and stopped containers stay on the machine.',
        localVolumes(drained.moves.flatMap(({ leaves }) => leaves)),
      ),
      consequence('idle', 'The swarm forgets the node and its labels.', 'It can join again, as a new node.'),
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
  return `Among them ${listed(all)}: ${all.length === 1 ? 'its task finds an empty one' : 'their tasks find empty ones'} elsewhere.`
}

function leaving(hostname: string, { leave, cutOff, where }: RemovePlan, reach: Reach | null): Consequence[] {
  switch (leave) {
    case 'told': {
      const told = reach?.kind === 'reached' ? `Its own engine is told, over ${reach.address}.` : ''
      return [
        cutOff
          ? consequence(
              'hold',
              `${hostname} is down only for the managers: it still runs, and leaves by force.`,
              `${told} The containers that it still has of the swarm stop.`,
            )
          : consequence('hold', `${hostname} leaves the swarm.`, told),
      ]
    }
    case 'down':
      return [
        consequence(
          'warn',
          `${hostname} is down, so nobody tells it.`,
          `${whyUntold(reach)}If it comes back, it still believes that it is in the swarm: run docker swarm leave --force there.`,
        ),
      ]
    case 'replaced':
      return [
        consequence(
          'ok',
          `${hostname} is down, and only its entry goes.`,
          `${reach?.kind === 'failed' && isAnother(reach.error) ? reach.error.message : 'Another entry has its name or address, as after joining again.'} That one stays as it is.`,
        ),
      ]
    case 'unreached':
      return [
        consequence(
          'warn',
          `${hostname} goes on believing that it is in the swarm.`,
          `${reach?.kind === 'failed' ? `${reach.error.message} ` : ''}Run docker swarm leave ${where}.`,
        ),
      ]
    default:
      return leave
  }
}

/** A locked machine does not say which node it is, which is no reason to tell: it may be this one. */
const whyUntold = (reach: Reach | null): string =>
  reach?.kind === 'failed' && reach.error.code !== 'nodeLink.otherMachine' ? `${reach.error.message} ` : ''

/**
 * The commands that do the same.
 * @param node as commands call it @param address of the node, as in `root@10.0.0.13`; null where it is not known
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

/** `a through b, c` as ssh takes it: the way to a node may lead through a manager. */
function sshWords(address: string): string[] {
  const [target = '', hops] = address.split(' through ')
  const [, host = target, port] = /^(.*[^:\]]):(\d+)$/.exec(target) ?? []
  return [
    ...(hops === undefined ? [] : ['-J', hops.split(', ').join(',')]),
    ...(port === undefined ? [] : ['-p', port]),
    host,
  ]
}
