// What to do about a lost quorum, in order: first what brings managers back and loses nothing, last what does. Pure.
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
  detail: 'A majority of its managers answers: nothing has to be recovered.',
  manager: null,
  commands: [],
}

const allReturning = ['unreachable', 'loginRefused', 'unknown', 'engineDown', 'partDown', 'locked'] as const
/** Can come back as what it was. */
type Returning = (typeof allReturning)[number]

/** One step a manager that can come back: reach it, start its engine, unlock it. */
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
        title: `Bring ${name} back within reach`,
        detail: sentences(detail, 'Power it on, or mend its network.', gain),
        manager: index,
        commands: [shellLine(['ping', '-c', '3', host]), shellLine(['ssh', host])],
      }
    case 'loginRefused':
      return {
        kind: 'reach',
        title: `Get into ${name}`,
        detail: sentences(
          detail,
          'It may run: let it accept that login and look again, or connect to it with another one',
          gain,
        ),
        manager: index,
        commands: [shellLine(['ssh', host])],
      }
    case 'unknown':
      return {
        kind: 'reach',
        title: `Look at ${name}`,
        detail: sentences(detail, 'Log in there and see whether it runs.', gain),
        manager: index,
        commands: [shellLine(['ssh', host])],
      }
    case 'engineDown':
    case 'partDown':
      return {
        kind: 'start',
        title: `${state === 'partDown' ? 'Restart' : 'Start'} the engine of ${name}`,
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

/** What one more manager means. */
function gainOf({ managers, quorum }: RecoveryScene): string {
  if (quorum) return ''
  const up = managers.filter(isUp).length + 1
  const needed = majority(managers.length)
  if (up >= needed)
    return `With it ${up} of ${managers.length} managers are up: the swarm works again, and nothing is lost.`
  return `With it ${up} of ${managers.length} managers are up; ${needed} are needed.`
}

/** The others work without this one: forcing anything here would take the swarm from them. */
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
            ? `It is a manager and has a leader: the swarm works. ${name} is no manager of it.`
            : `It has a leader: the swarm works, only without ${name}. ${expired}Should ${name} stay so, let it leave by force and join again.`,
        manager: leading,
        commands: [shellLine(['ssh', host])],
      }
    : {
        kind: 'reach',
        title: `Mend the network between ${name} and ${other}`,
        detail: `${other} has a leader: the swarm works, only without ${name}. Connect to it, and force nothing here.`,
        manager: leading,
        commands: [shellLine(['ping', '-c', '3', host]), shellLine(['nc', '-zv', host, '2377'])],
      }
}

/** What loses something: the changes since a backup, or the other managers. */
function lastResort(scene: RecoveryScene): RecoveryStep[] {
  const { managers, connected, name, backup, address } = scene
  const returning = managers.filter(({ state }) => allReturning.some((each) => each === state)).length
  const possible = managers.filter(isUp).length + returning >= majority(managers.length)
  const [here] = managers
  const expired = connected === 'broken' && here?.state === 'expired'
  const refusing = managers.find(({ state }) => state === 'loginRefused')
  const usual =
    refusing !== undefined
      ? `Not before somebody looked at ${refusing.name}: if it runs, this makes a second swarm beside it.`
      : possible
        ? 'Only where too few of the managers can be brought back.'
        : 'Too few managers are left that could come back.'
  // Its swarm was never seen from here, and such an engine names nobody: the others may work without it.
  const when =
    expired && here.nodeId === ''
      ? `Which other managers there are is not known here. Only where none of them leads; else let ${name} leave by force and join again.`
      : usual
  if (connected === 'manager' || connected === 'locked' || expired) {
    const lock =
      connected === 'locked'
        ? ' Its unlock key is needed for that.'
        : ' With autolock on, use the button: the command alone cannot read the locked state, which can be lost.'
    const advertise = address === '' ? undefined : hostOf(address)
    const second = backup === null ? '' : ` Should that fail, the backup of ${dayOf(backup.at)} is kept here.`
    return [
      {
        kind: 'force',
        title: `Force a new cluster on ${name}`,
        detail: `${expired ? `${sentences(here.detail, wrongClock)} ` : ''}${when} It becomes the only manager, with all it knows; what only the others know is lost.${lock}${second}`,
        manager: 0,
        commands: expired ? forceExpiredCommands(advertise) : [forceNewCommand(advertise)],
      },
    ]
  }
  if (backup === null) return []
  return [
    {
      kind: 'restore',
      title: `Restore the backup of ${dayOf(backup.at)}`,
      detail: `${when} ${name} becomes the only manager, as ${backup.node} was then; what was changed since is lost.`,
      manager: null,
      commands: commandLine({ kind: 'swarm.restore', backup: backup.id }),
    },
  ]
}

// Taking machines into a swarm again that are in it no more, or cannot come back by themselves. Pure.

/** The others have a leader: they have no use for what it knows. */
function expiredStep(
  { name, nodeId, detail }: SeenManager,
  index: number,
  scene: RecoveryScene,
): RecoveryStep {
  return {
    kind: 'rejoin',
    title: `Let ${name} join again`,
    detail: sentences(detail, wrongClock, 'It is removed, leaves by force and joins again'),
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
    title: 'Add the others again',
    detail:
      'Those that reach the new cluster come back by themselves within two minutes, as managers. The others have to leave by force and join again, with a token of the new cluster.',
    manager: null,
    commands: othersOf(scene).flatMap(({ name }) => joinAgain(name, scene.address)),
  }
}

function awayStep({ away, address, name }: RecoveryScene): RecoveryStep {
  return {
    kind: 'rejoin',
    title: away.length === 1 ? `Add ${away[0]?.hostname ?? 'it'} again` : `Add ${away.length} nodes again`,
    detail:
      'They are away. Those that reach this manager come back by themselves within two minutes, as managers where they were managers. The others have to leave by force and join again, and its old entry is removed.',
    manager: null,
    commands: away.flatMap(({ id, hostname }) => [
      ...joinAgain(hostname, address),
      `# on ${name}`,
      // By its id: once it has joined again, two nodes have that name.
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
