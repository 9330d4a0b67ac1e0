// Previews a Raft backup, which briefly stops Docker on a manager and copies the swarm's secrets.
import { AppError } from '#shared/errors.ts'
import type { Consequence } from '#shared/state/operation.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { readMembership } from '#core/docker/membership/swarmMembership.ts'
import { getNode, listNodes } from '#core/state/read/nodes.ts'
import { listNodeTasks } from '#core/state/read/tasks.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { formatList, consequence, pluralize } from '#core/actions/previewText.ts'
import { liveTasks } from '../../services/index.ts'
import { previewStandaloneContainers } from '../engine/standaloneContainers.ts'
import { assertCanBackUp, quorumWithout, type RemainingQuorum } from './backupQuorumCheck.ts'
import type { BackupAction } from './backupSwarm.ts'
import { assertNoBackupRunning } from './backupLock.ts'
import type { PreviewBody } from '#core/actions/defineAction.ts'
import { isAutolocked, readSwarm } from '../rawSwarm.ts'

/**
 * Throws the same errors as running the backup. Without `tools`, the preview can list standalone containers
 * only on the node that Swarmdeck is connected to.
 */
export async function backupPreview(
  engine: Engine,
  getState: () => Promise<ClusterState>,
  action: BackupAction,
  signal: AbortSignal,
  tools?: Pick<ActionTools, 'nodeHost'>,
): Promise<PreviewBody> {
  const [node, nodes, swarm, membership] = await Promise.all([
    getNode(engine, action.node, signal),
    listNodes(engine, signal),
    readSwarm(engine, signal),
    readMembership(engine, signal),
  ])
  assertNoBackupRunning(swarm.ID)
  const remaining = quorumWithout(nodes, node.id)
  assertCanBackUp(node, remaining, action.consent)
  const { services } = await getState()
  const tasks = liveTasks(await listNodeTasks(engine, node.id, signal))
  const singleReplicas = tasks
    .flatMap(({ serviceId }) => services.get(serviceId) ?? [])
    .flatMap(({ name, mode }) => (mode.kind === 'replicated' && mode.replicas === 1 ? name : []))
  const { hostname: name } = node
  const getNodeEngine = async (deadline: AbortSignal): Promise<Engine> => {
    if (membership.nodeId === node.id) return engine
    if (tools === undefined) throw new AppError('internal', 'There is no connection to that node.')
    return (await tools.nodeHost(node.id, deadline)).engine(deadline)
  }
  const standalone = await previewStandaloneContainers(getNodeEngine, name, signal)
  return {
    title: `Back up the Raft state of ${name}?`,
    intro: `Docker on ${name} will stop for a few seconds while its Raft state is copied.`,
    consequences: [
      quorumConsequence(node, remaining),
      taskConsequence(tasks.length, singleReplicas, name),
      ...standalone,
      ...(membership.nodeId === node.id
        ? [
            consequence(
              'hold',
              'Swarmdeck is connected through this node.',
              'The connection will drop, and Swarmdeck will reconnect automatically.',
            ),
          ]
        : []),
      consequence(
        'ok',
        'Docker will start again automatically.',
        'Docker will start even if the connection drops, Swarmdeck exits or a step fails.',
      ),
      ...(isAutolocked(swarm) ? autolockConsequences(name) : []),
      consequence(
        'warn',
        'The backup contains all of the swarm’s secrets and its CA key.',
        'The backup will be stored in Swarmdeck’s data folder, readable only by your account. Anyone with this file can control the swarm.',
      ),
    ],
    confirm: `Back up ${name}`,
    destructive: tasks.length > 0 || standalone.length > 0 || !remaining.keepsQuorum,
    note: 'If you stop the backup, Docker will be restarted.',
  }
}

function quorumConsequence({ hostname: name, manager }: SwarmNode, remaining: RemainingQuorum): Consequence {
  const { managers, reachable, needed, keepsQuorum } = remaining
  if (managers === 1) {
    return consequence(
      'bad',
      'You will not be able to change the swarm during the backup.',
      `${name} is the only manager. Tasks on other nodes will keep running.`,
    )
  }
  if (!keepsQuorum) {
    return consequence(
      'bad',
      'The swarm will lose quorum during the backup.',
      `Without ${name}, ${reachable} of ${managers} managers will be reachable, but quorum requires ${needed}. You will not be able to change the swarm until ${name} is back online.`,
    )
  }
  return consequence(
    'ok',
    `${reachable} of ${managers} managers will stay up, and quorum requires ${needed}.`,
    manager?.leader === true ? `${name} is the leader. Another manager will take over within seconds.` : '',
  )
}

function taskConsequence(tasks: number, singleReplicas: readonly string[], name: string): Consequence {
  if (tasks === 0) return consequence('ok', `No tasks are running on ${name}.`)
  const singleReplicaNote =
    singleReplicas.length === 0
      ? ''
      : ` ${formatList(singleReplicas, 12)} ${singleReplicas.length === 1 ? 'has its' : 'have their'} only replica on this node.`
  return consequence(
    'warn',
    `${pluralize(tasks, 'task')} will stop on ${name}.`,
    `Swarm will restart each task, and services with local data will stay with it.${singleReplicaNote}`,
  )
}

const autolockConsequences = (name: string): Consequence[] => [
  consequence(
    'warn',
    `${name} will be locked after the restart, and Swarmdeck will unlock it immediately.`,
    'If Swarmdeck exits while the node is still locked, unlock the node manually.',
  ),
  consequence(
    'warn',
    'Restoring this backup requires the current unlock key.',
    'Autolock is on. Keep the current key as long as you keep the backup. If you rotate the key, the backup will still need the old key.',
  ),
]
