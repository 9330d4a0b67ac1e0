// What copying a manager's Raft state means: its engine stops for a while, and what is kept here opens the swarm.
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
 * GET /nodes, /swarm, /info, /tasks; GET /containers/json on the node's own engine. Errors: as the action itself.
 * @param tools the way to the other nodes; without it only the connected engine is asked for its containers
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
    if (tools === undefined) throw new AppError('internal', 'There is no way to that node.')
    return (await tools.nodeHost(node.id, limit)).engine(limit)
  }
  const plain = await plainStopping(ownEngine, name, signal)
  return {
    title: `Back up ${name}?`,
    intro: `The engine of ${name} stops for some seconds, while its Raft state is copied.`,
    consequences: [
      quorumMeanwhile(node, left),
      stopping(tasks.length, single, name),
      ...plain,
      ...(standing.nodeId === node.id
        ? [
            consequence(
              'hold',
              'This connection goes to it.',
              'It is lost for that time and comes back by itself.',
            ),
          ]
        : []),
      consequence(
        'ok',
        'The machine itself starts the engine again.',
        'Also where the link breaks, Swarmdeck ends or something fails on the way.',
      ),
      ...(isAutolocked(swarm) ? autolocked(name) : []),
      consequence(
        'hold',
        'The copy holds every secret of the swarm and the key of its CA.',
        'It is kept in the data folder here, readable by your account only. Anyone with this file controls the swarm.',
      ),
    ],
    confirm: `Back up ${name}`,
    destructive: tasks.length > 0 || plain.length > 0 || !left.holds,
    typedName: null,
    note: 'Stopping it in the middle starts the engine again.',
  }
}

function quorumMeanwhile({ hostname: name, manager }: SwarmNode, left: Meanwhile): Consequence {
  const { managers, answering, needed, holds } = left
  if (managers === 1) {
    return consequence(
      'bad',
      'Nothing can be changed in the swarm meanwhile.',
      `${name} is its only manager. What runs elsewhere goes on running.`,
    )
  }
  if (!holds) {
    return consequence(
      'bad',
      'The swarm has no majority meanwhile.',
      `Without ${name} ${answering} of ${managers} managers answer, and ${needed} are needed: nothing can be changed until it is back.`,
    )
  }
  return consequence(
    'ok',
    `${answering} of ${managers} managers stay up, and ${needed} are needed.`,
    manager?.leader === true ? `${name} leads now: another one takes over within seconds.` : '',
  )
}

function stopping(tasks: number, single: number, name: string): Consequence {
  if (tasks === 0) return consequence('ok', `No task runs on ${name}.`)
  const gap =
    single === 0
      ? ''
      : ` ${counted(single, 'service')} ${single === 1 ? 'has its' : 'have their'} only replica there.`
  return consequence(
    'warn',
    `${counted(tasks, 'task')} ${tasks === 1 ? 'stops' : 'stop'} on ${name}.`,
    `A swarm’s containers stop with their engine; they are started again there or elsewhere.${gap} Drain it first to avoid a gap.`,
  )
}

const autolocked = (name: string): Consequence[] => [
  consequence(
    'warn',
    `${name} comes back locked, and is unlocked at once.`,
    'Should Swarmdeck end before, unlock it by hand.',
  ),
  consequence(
    'hold',
    'The copy is of use only with the present unlock key.',
    'Autolock is on. Keep the key as long as the backup, also after it was rotated.',
  ),
]
