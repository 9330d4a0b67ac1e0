// Plans the recovery from a lost quorum. Safe steps come first, and steps that can lose data come last.
import { joinCommand, maskedToken, forceExpiredCommands, forceNewCommand } from '#shared/actions/cluster.ts'
import { commandLine } from '#shared/actions/index.ts'
import { assertNever } from '#shared/errors.ts'
import { majority } from '#shared/swarm/majority.ts'
import { shellLine } from '#shared/text/shellQuote.ts'
import { formatUtcTime } from '#shared/text/times.ts'
import { hostOf, withPort } from '#core/docker/membership/savedSwarmAddresses.ts'
import {
  otherManagers,
  joinSentences,
  wrongClockHint,
  type RecoveryContext,
  type RecoveryStep,
  type ProbedManager,
  isUp,
} from './recoveryContext.ts'

export function recoverySteps(context: RecoveryContext): RecoveryStep[] {
  const { managers, quorum, downNodes } = context
  const recoverable = managerSteps(context)
  if (quorum) {
    const lost = managers.flatMap((each, index) =>
      each.state === 'expired' || each.state === 'damaged' ? [replaceStep(each, index, context)] : [],
    )
    const others = [...lost, ...(downNodes.length === 0 ? [] : [downNodesStep(context)])]
    return [...recoverable, ...others, ...(recoverable.length + others.length === 0 ? [DONE_STEP] : [])]
  }
  const leaderIndex = managers.findIndex(({ seesLeader }) => seesLeader)
  if (context.connected === 'broken' && managers[0]?.state === 'damaged')
    return damagedSteps(context, managers[0], managers[leaderIndex])
  if (leaderIndex >= 0) {
    const isPartitioned = context.connected !== 'locked'
    return [
      ...(isPartitioned ? [partitionStep(context, leaderIndex)] : []),
      ...managerSteps(context, ['engineDown', 'partDown', 'locked']),
    ]
  }
  const destructiveSteps = lastResortSteps(context)
  const hasOthers = otherManagers(context).length > 0
  return [
    ...recoverable,
    ...destructiveSteps,
    ...(destructiveSteps.length > 0 && hasOthers ? [rejoinManagersStep(context)] : []),
  ]
}

const DONE_STEP: RecoveryStep = {
  kind: 'done',
  title: 'The swarm has a leader',
  detail: 'A majority of the managers is reachable, so no recovery is needed.',
  manager: null,
  commands: [],
}

const recoverableStates = [
  'unreachable',
  'loginRefused',
  'unknown',
  'engineDown',
  'partDown',
  'locked',
] as const
/** A manager in one of these states can be recovered without leaving the swarm and joining again. */
type RecoverableState = (typeof recoverableStates)[number]

/** Returns one step per recoverable manager, ordered by state. */
function managerSteps(
  context: RecoveryContext,
  states: readonly RecoverableState[] = recoverableStates,
): RecoveryStep[] {
  return states.flatMap((state) =>
    context.managers.flatMap((manager, index) =>
      manager.state === state ? [managerStep(state, manager, index, context)] : [],
    ),
  )
}

function managerStep(
  state: RecoverableState,
  manager: ProbedManager,
  index: number,
  context: RecoveryContext,
): RecoveryStep {
  const { name, detail } = manager
  const host = hostOf(manager.address)
  const isConnectedNode = context.connected !== 'outside' && index === 0
  const remoteCommand = (...args: string[]): string =>
    shellLine(isConnectedNode ? args : ['ssh', host, ...args])
  const quorumNote = describeQuorumGain(context)
  switch (state) {
    case 'unreachable':
      return {
        kind: 'reach',
        title: `Bring ${name} back online`,
        detail: joinSentences(detail, 'Power it on or fix its network connection.', quorumNote),
        manager: index,
        commands: [shellLine(['ping', '-c', '3', host]), shellLine(['ssh', host])],
      }
    case 'loginRefused':
      return {
        kind: 'reach',
        title: `Restore access to ${name}`,
        detail: joinSentences(
          detail,
          'The manager may still be running. Fix the login problem and check again, or connect with different credentials',
          quorumNote,
        ),
        manager: index,
        commands: [shellLine(['ssh', host])],
      }
    case 'unknown':
      return {
        kind: 'reach',
        title: `Check ${name}`,
        detail: joinSentences(detail, 'Log in to the node to check whether it is running.', quorumNote),
        manager: index,
        commands: [shellLine(['ssh', host])],
      }
    case 'engineDown':
    case 'partDown':
      return {
        kind: 'start',
        title: `${state === 'partDown' ? 'Restart' : 'Start'} Docker on ${name}`,
        detail: joinSentences(detail, quorumNote),
        manager: index,
        commands: [
          remoteCommand('sudo', 'systemctl', state === 'partDown' ? 'restart' : 'start', 'docker'),
          remoteCommand('sudo', 'journalctl', '-u', 'docker', '-n', '50'),
        ],
      }
    case 'locked':
      return {
        kind: 'unlock',
        title: `Unlock ${name}`,
        detail: joinSentences(detail, quorumNote),
        manager: index,
        commands: [
          isConnectedNode
            ? 'docker swarm unlock'
            : shellLine(['ssh', '-t', host, 'docker', 'swarm', 'unlock']),
        ],
      }
    default:
      return assertNever(state)
  }
}

function describeQuorumGain({ managers, quorum }: RecoveryContext): string {
  if (quorum) return ''
  const up = managers.filter(isUp).length + 1
  const needed = majority(managers.length)
  if (up >= needed)
    return `Once this node is back, ${up} of ${managers.length} managers will be up, which restores quorum without data loss.`
  return `Once this node is back, ${up} of ${managers.length} managers will be up, but quorum requires ${needed}.`
}

/**
 * Returns the recovery step for a node that is cut off from the other managers. Those managers still have
 * quorum, so the user must not force a new cluster on this node.
 */
function partitionStep({ managers, name, connected }: RecoveryContext, leaderIndex: number): RecoveryStep {
  const expired = managers[0]?.state === 'expired' ? `${managers[0].detail}. ${wrongClockHint} ` : ''
  const { name: other, address } = managers[leaderIndex] ?? { name: 'another manager', address: '' }
  const host = hostOf(address)
  return connected === 'outside' || connected === 'broken'
    ? {
        kind: 'reach',
        title: `Connect to ${other}`,
        detail:
          connected === 'outside'
            ? `That manager reports a leader, so the swarm is working. ${name} is not one of its managers.`
            : `That manager reports a leader, so the swarm is working without ${name}. ${expired}If ${name} does not recover, force that node to leave the swarm and rejoin.`,
        manager: leaderIndex,
        commands: [shellLine(['ssh', host])],
      }
    : {
        kind: 'reach',
        title: `Fix the network between ${name} and ${other}`,
        detail: `${other} reports a leader, so the swarm is working without ${name}. Connect to ${other}, and do not force a new cluster.`,
        manager: leaderIndex,
        commands: [shellLine(['ping', '-c', '3', host]), shellLine(['nc', '-zv', host, '2377'])],
      }
}

/** Returns the destructive options: forcing a new cluster or restoring a backup. */
function lastResortSteps(context: RecoveryContext): RecoveryStep[] {
  const { managers, connected, name, backup, address } = context
  const recoverable = managers.filter(({ state }) => recoverableStates.some((each) => each === state)).length
  const canRegainQuorum = managers.filter(isUp).length + recoverable >= majority(managers.length)
  const [connectedManager] = managers
  const expired = connected === 'broken' && connectedManager?.state === 'expired'
  const loginRefusedManager = managers.find(({ state }) => state === 'loginRefused')
  const defaultCondition =
    loginRefusedManager !== undefined
      ? `Check ${loginRefusedManager.name} first. If that manager is still running, this action will split the swarm in two.`
      : canRegainQuorum
        ? 'Do this only if you cannot recover enough managers.'
        : 'Too few managers can be recovered to restore quorum.'
  // If the node's certificate had already expired when Swarmdeck first connected, Swarmdeck cannot identify
  // the other managers. Warn the user, because those managers may still have quorum.
  const condition =
    expired && connectedManager.nodeId === ''
      ? `Swarmdeck cannot identify the other managers. Check them yourself, and force a new cluster only if the swarm has no leader. Otherwise, force ${name} to leave the swarm and rejoin.`
      : defaultCondition
  if (connected === 'manager' || connected === 'locked' || expired) {
    const autolockNote =
      connected === 'locked'
        ? ' This requires the unlock key.'
        : ' If autolock is on, use the button instead of the command. The command cannot read the encrypted state and may destroy it.'
    const advertise = address === '' ? undefined : hostOf(address)
    const backupNote =
      backup === null ? '' : ` If this fails, you can restore the backup from ${formatUtcTime(backup.at)}.`
    return [
      {
        kind: 'force',
        title: `Force a new cluster on ${name}`,
        detail: `${expired ? `${joinSentences(connectedManager.detail, wrongClockHint)} ` : ''}${condition} This node will become the only manager and keep its swarm state. Changes that were not replicated to this node will be lost.${autolockNote}${backupNote}`,
        manager: 0,
        commands: expired ? forceExpiredCommands(advertise) : [forceNewCommand(advertise)],
      },
    ]
  }
  return restoreSteps(context, condition)
}

function restoreSteps({ backup, name }: RecoveryContext, condition: string): RecoveryStep[] {
  if (backup === null) return []
  return [
    {
      kind: 'restore',
      title: `Restore the backup from ${formatUtcTime(backup.at)}`,
      detail: joinSentences(
        condition,
        `${name} will become the only manager, using the swarm state backed up from ${backup.node}. All changes made since the backup will be lost.`,
      ),
      manager: null,
      commands: commandLine({ kind: 'swarm.restore', backup: backup.id }),
    },
  ]
}

/** Returns the steps for a connected manager that cannot read its state. Another manager's copy is preferred. */
function damagedSteps(
  context: RecoveryContext,
  damaged: ProbedManager,
  leader: ProbedManager | undefined,
): RecoveryStep[] {
  const { managers, name, backup } = context
  if (leader !== undefined) return [replaceStep(damaged, 0, leader)]
  const survivors = otherManagers(context).filter(
    ({ state }) => state !== 'damaged' && state !== 'otherSwarm',
  )
  const survivor = survivors.find(isUp)
  // If the state was already damaged when Swarmdeck first connected, the other managers are unknown.
  const condition =
    survivors.length > 0
      ? 'Do this only if no other manager can be recovered.'
      : damaged.nodeId === ''
        ? 'If the swarm has other managers, connect to one of them instead.'
        : ''
  const connect: RecoveryStep[] =
    survivor === undefined
      ? []
      : [
          {
            kind: 'reach',
            title: `Connect to ${survivor.name}`,
            detail: `${survivor.name} has its own copy of the swarm state. If too few managers can return, force a new cluster there.`,
            manager: managers.indexOf(survivor),
            commands: [shellLine(['ssh', hostOf(survivor.address)])],
          },
        ]
  const rebuild: RecoveryStep = {
    kind: 'rebuild',
    title: backup === null ? 'Rebuild the cluster' : 'Or rebuild the cluster',
    detail: joinSentences(
      condition,
      `Leave the swarm, and create a new swarm on ${name}. Have the other nodes leave too, and add them again. Then choose Backups ▸ Restore a cluster…, or deploy your stacks again. Volumes stay on their nodes.`,
    ),
    manager: 0,
    commands: ['docker swarm leave --force'],
  }
  return [...managerSteps(context), ...connect, ...restoreSteps(context, condition), rebuild]
}

/**
 * Returns the step that rejoins a manager with an expired certificate or a damaged state. Rejoining discards that
 * manager's state, which is safe because this step is offered only while the swarm has a leader.
 * @param healthy a manager that is in contact with the leader
 */
function replaceStep(
  { name, nodeId, detail, state }: ProbedManager,
  index: number,
  healthy: Pick<ProbedManager, 'name' | 'address'>,
): RecoveryStep {
  return {
    kind: 'rejoin',
    title: `Rejoin ${name}`,
    detail:
      state === 'damaged'
        ? `The other managers have the swarm state, so nothing is lost. Remove ${name} from the node list, then force it to leave the swarm and rejoin. Its volumes are not affected.`
        : joinSentences(
            detail,
            wrongClockHint,
            'If the clock is correct, remove the node from the node list, then force it to leave the swarm and rejoin',
          ),
    manager: index,
    commands: [
      `# on ${healthy.name}`,
      shellLine(['docker', 'node', 'demote', nodeId || name]),
      shellLine(['docker', 'node', 'rm', '--force', nodeId || name]),
      ...rejoinCommands(name, healthy.address),
    ],
  }
}

function rejoinManagersStep(context: RecoveryContext): RecoveryStep {
  return {
    kind: 'rejoin',
    title: 'Rejoin the other managers',
    detail:
      'Managers that can reach the new cluster will reconnect automatically within two minutes. If a manager does not reconnect, force it to leave, then add it back with the new cluster’s join token.',
    manager: null,
    commands: otherManagers(context).flatMap(({ name }) => rejoinCommands(name, context.address)),
  }
}

function downNodesStep({ downNodes, address, name }: RecoveryContext): RecoveryStep {
  return {
    kind: 'rejoin',
    title:
      downNodes.length === 1
        ? `Rejoin ${downNodes[0]?.hostname ?? 'the node'}`
        : `Rejoin ${downNodes.length} nodes`,
    detail:
      'Nodes that can reach this manager will reconnect automatically within two minutes, in their previous roles. If a node stays down, force that node to leave the swarm and rejoin, then remove its old entry. If its server is lost, choose “Recover…” on Overview to restore its data on another node.',
    manager: null,
    commands: downNodes.flatMap(({ id, hostname }) => [
      ...rejoinCommands(hostname, address),
      `# on ${name}`,
      // Remove the node by ID, because its old and new entries have the same hostname after it rejoins.
      shellLine(['docker', 'node', 'rm', '--force', id]),
    ]),
  }
}

const rejoinCommands = (name: string, address: string): string[] => [
  `# on ${name}`,
  'docker swarm leave --force',
  joinCommand(maskedToken, address === '' ? 'MANAGER:2377' : withPort(address)),
]
