// Plans the recovery from a lost quorum. Safe steps come first, and steps that can lose data come last.
import {
  joinCommand,
  maskedToken,
  forceExpiredCommands,
  forceNewCommand,
} from '../../../../shared/actions/cluster.ts'
import { commandLine } from '../../../../shared/actions/index.ts'
import { assertNever } from '../../../../shared/errors.ts'
import { majority } from '../../../../shared/swarm/majority.ts'
import { shellLine } from '../../../../shared/text/shellQuote.ts'
import {
  othersOf,
  sentences,
  wrongClock,
  type RecoveryScene,
  type RecoveryStep,
  type SeenManager,
  dayOf,
  hostOf,
  isUp,
} from './recoveryScene.ts'

export function recoverySteps(scene: RecoveryScene): RecoveryStep[] {
  const { managers, quorum, away } = scene
  const returning = inOrder(scene)
  if (quorum) {
    const expired = managers.flatMap((each, index) =>
      each.state === 'expired' ? [expiredStep(each, index, scene)] : [],
    )
    const others = [...expired, ...(away.length === 0 ? [] : [awayStep(scene)])]
    return [...returning, ...others, ...(returning.length + others.length === 0 ? [done] : [])]
  }
  const leading = managers.findIndex(({ leads }) => leads)
  if (leading >= 0) {
    const isOff = scene.connected !== 'locked'
    return [
      ...(isOff ? [cutOff(scene, leading)] : []),
      ...inOrder(scene, ['engineDown', 'partDown', 'locked']),
    ]
  }
  const last = lastResort(scene)
  const hasOthers = othersOf(scene).length > 0
  return [...returning, ...last, ...(last.length > 0 && hasOthers ? [rejoin(scene)] : [])]
}

const done: RecoveryStep = {
  kind: 'done',
  title: 'The swarm has a leader',
  detail: 'A majority of the managers is reachable, so no recovery is needed.',
  manager: null,
  commands: [],
}

const allReturning = ['unreachable', 'loginRefused', 'unknown', 'engineDown', 'partDown', 'locked'] as const
/** States from which a manager can return without rejoining. */
type Returning = (typeof allReturning)[number]

/** Returns one step per recoverable manager, ordered by state. */
function inOrder(scene: RecoveryScene, which: readonly Returning[] = allReturning): RecoveryStep[] {
  return which.flatMap((state) =>
    scene.managers.flatMap((manager, index) =>
      manager.state === state ? [returnStep(state, manager, index, scene)] : [],
    ),
  )
}

function returnStep(
  state: Returning,
  manager: SeenManager,
  index: number,
  scene: RecoveryScene,
): RecoveryStep {
  const { name, detail } = manager
  const host = hostOf(manager.address)
  const isHere = scene.connected !== 'outside' && index === 0
  const far = (...words: string[]): string => shellLine(isHere ? words : ['ssh', host, ...words])
  const gain = gainOf(scene)
  switch (state) {
    case 'unreachable':
      return {
        kind: 'reach',
        title: `Bring ${name} back online`,
        detail: sentences(detail, 'Power it on or fix its network connection.', gain),
        manager: index,
        commands: [shellLine(['ping', '-c', '3', host]), shellLine(['ssh', host])],
      }
    case 'loginRefused':
      return {
        kind: 'reach',
        title: `Restore access to ${name}`,
        detail: sentences(
          detail,
          'It may still be running. Fix the login and check again, or connect with different credentials',
          gain,
        ),
        manager: index,
        commands: [shellLine(['ssh', host])],
      }
    case 'unknown':
      return {
        kind: 'reach',
        title: `Check ${name}`,
        detail: sentences(detail, 'Log in to the node and check whether it is running.', gain),
        manager: index,
        commands: [shellLine(['ssh', host])],
      }
    case 'engineDown':
    case 'partDown':
      return {
        kind: 'start',
        title: `${state === 'partDown' ? 'Restart' : 'Start'} Docker on ${name}`,
        detail: sentences(detail, gain),
        manager: index,
        commands: [
          far('sudo', 'systemctl', state === 'partDown' ? 'restart' : 'start', 'docker'),
          far('sudo', 'journalctl', '-u', 'docker', '-n', '50'),
        ],
      }
    case 'locked':
      return {
        kind: 'unlock',
        title: `Unlock ${name}`,
        detail: sentences(detail, gain),
        manager: index,
        commands: [
          isHere ? 'docker swarm unlock' : shellLine(['ssh', '-t', host, 'docker', 'swarm', 'unlock']),
        ],
      }
    default:
      return assertNever(state)
  }
}

function gainOf({ managers, quorum }: RecoveryScene): string {
  if (quorum) return ''
  const up = managers.filter(isUp).length + 1
  const needed = majority(managers.length)
  if (up >= needed)
    return `With this node, ${up} of ${managers.length} managers are up, which restores quorum without data loss.`
  return `With this node, ${up} of ${managers.length} managers are up; quorum requires ${needed}.`
}

/** The other managers have quorum without this node, so forcing a new cluster here would override them. */
function cutOff({ managers, name, connected }: RecoveryScene, leading: number): RecoveryStep {
  const expired = managers[0]?.state === 'expired' ? `${managers[0].detail}. ${wrongClock} ` : ''
  const { name: other, address } = managers[leading] ?? { name: 'another manager', address: '' }
  const host = hostOf(address)
  return connected === 'outside' || connected === 'broken'
    ? {
        kind: 'reach',
        title: `Connect to ${other}`,
        detail:
          connected === 'outside'
            ? `That manager reports a leader, so the swarm is working. ${name} is not one of its managers.`
            : `That manager reports a leader, so the swarm is working without ${name}. ${expired}If ${name} does not recover, force it to leave and join it again.`,
        manager: leading,
        commands: [shellLine(['ssh', host])],
      }
    : {
        kind: 'reach',
        title: `Fix the network between ${name} and ${other}`,
        detail: `${other} reports a leader, so the swarm is working without ${name}. Connect to that manager, and do not force a new cluster.`,
        manager: leading,
        commands: [shellLine(['ping', '-c', '3', host]), shellLine(['nc', '-zv', host, '2377'])],
      }
}

/** These steps lose either the other managers or the changes made since the backup. */
function lastResort(scene: RecoveryScene): RecoveryStep[] {
  const { managers, connected, name, backup, address } = scene
  const returning = managers.filter(({ state }) => allReturning.some((each) => each === state)).length
  const possible = managers.filter(isUp).length + returning >= majority(managers.length)
  const [here] = managers
  const expired = connected === 'broken' && here?.state === 'expired'
  const refusing = managers.find(({ state }) => state === 'loginRefused')
  const usual =
    refusing !== undefined
      ? `Check ${refusing.name} first. If it is still running, this splits the swarm in two.`
      : possible
        ? 'Do this only if you cannot recover enough managers.'
        : 'Too few managers can be recovered to restore quorum.'
  // Swarmdeck has never seen this swarm, and an expired node lists no managers, so the others may still be working.
  const when =
    expired && here.nodeId === ''
      ? `The other managers are unknown. Do this only if none of them is the leader. Otherwise, force ${name} to leave and join it again.`
      : usual
  if (connected === 'manager' || connected === 'locked' || expired) {
    const lock =
      connected === 'locked'
        ? ' This requires the unlock key.'
        : ' If autolock is on, use the button. The command alone cannot read the encrypted state and may destroy it.'
    const advertise = address === '' ? undefined : hostOf(address)
    const second =
      backup === null ? '' : ` If this fails, you can restore the backup from ${dayOf(backup.at)}.`
    return [
      {
        kind: 'force',
        title: `Force a new cluster on ${name}`,
        detail: `${expired ? `${sentences(here.detail, wrongClock)} ` : ''}${when} This node becomes the only manager and keeps its swarm state. Changes that reached only the other managers are lost.${lock}${second}`,
        manager: 0,
        commands: expired ? forceExpiredCommands(advertise) : [forceNewCommand(advertise)],
      },
    ]
  }
  if (backup === null) return []
  return [
    {
      kind: 'restore',
      title: `Restore the backup from ${dayOf(backup.at)}`,
      detail: `${when} ${name} becomes the only manager, with the state backed up from ${backup.node}. All later changes are lost.`,
      manager: null,
      commands: commandLine({ kind: 'swarm.restore', backup: backup.id }),
    },
  ]
}

/** The swarm has a leader, so the expired manager's state can be discarded. */

function expiredStep(
  { name, nodeId, detail }: SeenManager,
  index: number,
  scene: RecoveryScene,
): RecoveryStep {
  return {
    kind: 'rejoin',
    title: `Rejoin ${name}`,
    detail: sentences(detail, wrongClock, 'Otherwise, remove the node, force it to leave and join it again'),
    manager: index,
    commands: [
      `# on ${scene.name}`,
      shellLine(['docker', 'node', 'demote', nodeId]),
      shellLine(['docker', 'node', 'rm', '--force', nodeId]),
      ...joinAgain(name, scene.address),
    ],
  }
}

function rejoin(scene: RecoveryScene): RecoveryStep {
  return {
    kind: 'rejoin',
    title: 'Rejoin the other managers',
    detail:
      'Managers that can reach the new cluster reconnect automatically within two minutes. Force the rest to leave, then join them with a token from the new cluster.',
    manager: null,
    commands: othersOf(scene).flatMap(({ name }) => joinAgain(name, scene.address)),
  }
}

function awayStep({ away, address, name }: RecoveryScene): RecoveryStep {
  return {
    kind: 'rejoin',
    title: away.length === 1 ? `Rejoin ${away[0]?.hostname ?? 'the node'}` : `Rejoin ${away.length} nodes`,
    detail:
      'Nodes that can reach this manager reconnect automatically within two minutes, in their previous roles. If a node stays down, force it to leave, join it again and remove its old entry.',
    manager: null,
    commands: away.flatMap(({ id, hostname }) => [
      ...joinAgain(hostname, address),
      `# on ${name}`,
      // Use the ID, because two nodes have this hostname after the rejoin.
      shellLine(['docker', 'node', 'rm', '--force', id]),
    ]),
  }
}

const joinAgain = (name: string, address: string): string[] => [
  `# on ${name}`,
  'docker swarm leave --force',
  joinCommand(maskedToken, address === '' ? 'MANAGER:2377' : withPort(address)),
]

const withPort = (address: string): string => (/:\d+$/.test(address) ? address : `${address}:2377`)
