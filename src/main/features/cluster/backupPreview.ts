// Previews a Raft backup, which briefly stops Docker on a manager and copies the swarm's secrets.
import { AppError } from '../../../shared/errors.ts'
import type { Consequence } from '../../../shared/model/operation.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { Engine } from '../../core/docker/engine.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import { readStanding } from '../../core/docker/membership.ts'
import { getNode, listNodes } from '../../core/state/read/nodes.ts'
import { listNodeTasks } from '../../core/state/read/tasks.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { consequence, counted } from '../../core/actions/consequence.ts'
import { liveTasks } from '../services/index.ts'
import { plainStopping } from './backupContainers.ts'
import { guardBackup, meanwhile, type Meanwhile } from './backupGuard.ts'
import type { BackupAction } from './backupSwarm.ts'
import { refuseSecond } from './oneBackup.ts'
import type { PreviewBody } from '../../core/actions/define.ts'
import { isAutolocked, readSwarm } from './rawSwarm.ts'

/**
 * Throws the same errors as the action.
 * @param tools needed to list containers on any node other than the connected one
 */
export async function backupPreview(
  engine: Engine,
  picture: () => Promise<ClusterState>,
  action: BackupAction,
  signal: AbortSignal,
  tools?: Pick<ActionTools, 'nodeHost'>,
): Promise<PreviewBody> {
  const [node, nodes, swarm, standing] = await Promise.all([
    getNode(engine, action.node, signal),
    listNodes(engine, signal),
    readSwarm(engine, signal),
    readStanding(engine, signal),
  ])
  refuseSecond(swarm.ID)
  const left = meanwhile(nodes, node.id)
  guardBackup(node, left, action.consent)
  const { services } = await picture()
  const tasks = liveTasks(await listNodeTasks(engine, node.id, signal))
  const single = tasks.filter(({ serviceId }) => {
    const mode = services.get(serviceId)?.mode
    return mode?.kind === 'replicated' && mode.replicas === 1
  }).length
  const { hostname: name } = node
  const ownEngine = async (limit: AbortSignal): Promise<Engine> => {
    if (standing.nodeId === node.id) return engine
    if (tools === undefined) throw new AppError('internal', 'There is no connection to that node.')
    return (await tools.nodeHost(node.id, limit)).engine(limit)
  }
  const plain = await plainStopping(ownEngine, name, signal)
  return {
    title: `Back up ${name}?`,
    intro: `Docker on ${name} stops for a few seconds while its Raft state is copied.`,
    consequences: [
      quorumMeanwhile(node, left),
      stopping(tasks.length, single, name),
      ...plain,
      ...(standing.nodeId === node.id
        ? [
            consequence(
              'hold',
              'Swarmdeck is connected through this node.',
              'The connection drops and then reconnects automatically.',
            ),
          ]
        : []),
      consequence(
        'ok',
        'Docker restarts automatically.',
        'This happens even if the connection drops, Swarmdeck exits or a step fails.',
      ),
      ...(isAutolocked(swarm) ? autolocked(name) : []),
      consequence(
        'hold',
        'The backup contains all of the swarm’s secrets and its CA key.',
        'It is stored in Swarmdeck’s data folder, readable only by your account. Anyone with this file can control the swarm.',
      ),
    ],
    confirm: `Back up ${name}`,
    destructive: tasks.length > 0 || plain.length > 0 || !left.holds,
    typedName: null,
    note: 'If you stop the backup, Docker is restarted.',
  }
}

function quorumMeanwhile({ hostname: name, manager }: SwarmNode, left: Meanwhile): Consequence {
  const { managers, answering, needed, holds } = left
  if (managers === 1) {
    return consequence(
      'bad',
      'The swarm cannot be changed during the backup.',
      `${name} is the only manager. Tasks on other nodes keep running.`,
    )
  }
  if (!holds) {
    return consequence(
      'bad',
      'The swarm loses quorum during the backup.',
      `Without ${name}, ${answering} of ${managers} managers are reachable, and quorum requires ${needed}. Nothing can be changed until it is back.`,
    )
  }
  return consequence(
    'ok',
    `${answering} of ${managers} managers stay up, and quorum requires ${needed}.`,
    manager?.leader === true ? `${name} is the leader. Another manager takes over within seconds.` : '',
  )
}

function stopping(tasks: number, single: number, name: string): Consequence {
  if (tasks === 0) return consequence('ok', `No tasks are running on ${name}.`)
  const gap =
    single === 0
      ? ''
      : ` ${counted(single, 'service')} ${single === 1 ? 'has its' : 'have their'} only replica on this node.`
  return consequence(
    'warn',
    `${counted(tasks, 'task')} ${tasks === 1 ? 'stops' : 'stop'} on ${name}.`,
    `Swarm restarts them on this node or another.${gap} Drain the node first to avoid downtime.`,
  )
}

const autolocked = (name: string): Consequence[] => [
  consequence(
    'warn',
    `${name} restarts locked, and Swarmdeck unlocks it immediately.`,
    'If Swarmdeck exits before then, unlock it manually.',
  ),
  consequence(
    'hold',
    'Restoring this backup requires the current unlock key.',
    'Autolock is on. Keep the key for as long as you keep the backup, even after rotating it.',
  ),
]
