// Previews how leaving affects the node's tasks, the quorum and the swarm.
import { assertNever } from '../../../shared/errors.ts'
import type { Consequence } from '../../../shared/model/operation.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { askJson } from '../../core/docker/ask.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import { readStanding, type Standing } from '../../core/docker/membership.ts'
import { listOf } from '../../core/docker/fields.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { consequence, counted, listed } from '../../core/actions/consequence.ts'
import { liveTasks } from '../services/index.ts'
import { guard, inNone, losesQuorum, lossOf, wantsName, type LeaveAction, type Loss } from './leaveAction.ts'
import type { PreviewBody } from '../../core/actions/define.ts'

/** Less detail is available on a worker, a locked manager or without a leader. Throws as the action does. */
export async function leavePreview(
  engine: Engine,
  picture: () => Promise<ClusterState>,
  action: LeaveAction,
  { connection }: Pick<ActionTools, 'connection'>,
  signal: AbortSignal,
): Promise<PreviewBody> {
  const standing = await readStanding(engine, signal)
  if (standing.state === 'inactive') throw inNone(standing)
  const loss = await lossOf(engine, standing, signal)
  if (!action.force) guard(standing, loss)
  const ends = loss.kind === 'swarm'
  return {
    title: ends ? 'Delete the swarm?' : `Remove ${standing.name} from its swarm?`,
    intro: '',
    consequences: [
      ...(await costOf(engine, picture, standing, loss, signal)),
      ...(await tasksHere(engine, ends, signal)),
      consequence('ok', `Images and volumes stay on ${standing.name}.`),
    ],
    confirm: ends ? 'Leave and delete swarm' : 'Leave swarm',
    destructive: standing.state !== 'pending' || standing.manager,
    typedName: wantsName(loss) ? connection.name : null,
    note: wayBack(loss),
  }
}

function wayBack(loss: Loss): string {
  if (loss.kind === 'swarm') return 'Cannot be undone, except from a backup.'
  return losesQuorum(loss)
    ? 'The node can rejoin only after quorum is restored.'
    : 'It can rejoin as a new node with a join token.'
}

async function costOf(
  engine: Engine,
  picture: () => Promise<ClusterState>,
  { name, state, managers }: Standing,
  loss: Loss,
  signal: AbortSignal,
): Promise<Consequence[]> {
  switch (loss.kind) {
    case 'worker':
      return state === 'pending'
        ? [consequence('ok', `${name} stops trying to join.`)]
        : [
            consequence(
              'hold',
              'The swarm lists the node as down until you remove it.',
              managers.length === 0 ? '' : `Managers: ${listed(managers.map(({ address }) => address))}.`,
            ),
          ]
    case 'manager':
      return [
        loss.quorum
          ? consequence(
              'warn',
              `${name} still counts as one of ${loss.managers} managers, but offline.`,
              `That leaves ${loss.left} reachable, and quorum requires ${loss.needed}. Demote it first so that it no longer counts.`,
            )
          : consequence(
              'bad',
              'The swarm loses quorum.',
              `That leaves ${loss.left} of ${loss.managers} managers reachable, and quorum requires ${loss.needed}, so nothing can be changed. Demote it first, or add a manager.`,
            ),
        consequence('hold', 'The swarm lists the node as down until you demote and remove it.'),
      ]
    case 'swarm':
      return [
        consequence('bad', 'The swarm is deleted.', `${name} is its last manager.`),
        ...(await contents(engine, picture, signal)),
        ...(loss.workers === 0
          ? []
          : [
              consequence(
                'warn',
                `${counted(loss.workers, 'worker')} ${loss.workers === 1 ? 'stays' : 'stay'} in a swarm without managers.`,
                'Run docker swarm leave on each worker.',
              ),
            ]),
      ]
    case 'unknown':
      return [
        consequence(
          'bad',
          `Any swarm state that only ${name} has is lost.`,
          state === 'locked'
            ? 'The node is locked, so the other managers cannot be checked. If it is the last manager, the swarm is deleted.'
            : 'The swarm has no leader, so the other managers cannot be checked. If too few remain, the swarm is lost.',
        ),
      ]
    default:
      return assertNever(loss)
  }
}

async function contents(
  engine: Engine,
  picture: () => Promise<ClusterState>,
  signal: AbortSignal,
): Promise<Consequence[]> {
  const count = async (path: string): Promise<number> =>
    listOf(await askJson(engine, { path, about: path.slice(1) }, signal), path.slice(1)).length
  const [state, secrets, configs] = await Promise.all([picture(), count('/secrets'), count('/configs')])
  const services = state.services.size
  const tasks = liveTasks([...state.tasks.values()]).length
  const networks = [...state.networks.values()].filter(
    ({ scope, ingress }) => scope === 'swarm' && !ingress,
  ).length
  const kept = [
    ...(secrets === 0 ? [] : [counted(secrets, 'secret')]),
    ...(configs === 0 ? [] : [counted(configs, 'config')]),
    ...(networks === 0 ? [] : [counted(networks, 'network')]),
  ]
  return [
    ...(services === 0
      ? []
      : [
          consequence(
            'bad',
            `${counted(services, 'service')} ${services === 1 ? 'is' : 'are'} deleted.`,
            `${counted(tasks, 'task')} across all nodes. The service definitions exist only in the swarm.`,
          ),
        ]),
    ...(kept.length === 0
      ? []
      : [
          consequence(
            'bad',
            `${listed(kept)} ${secrets + configs + networks === 1 ? 'is' : 'are'} deleted.`,
            secrets === 0 ? '' : 'Secret values cannot be exported first.',
          ),
        ]),
  ]
}

/** Counts containers instead of tasks, because that also works on workers and locked managers. */
async function tasksHere(engine: Engine, ends: boolean, signal: AbortSignal): Promise<Consequence[]> {
  const query = { filters: { label: ['com.docker.swarm.task.id'] } }
  const raw = await askJson(engine, { path: '/containers/json', query, about: 'its containers' }, signal)
  const count = listOf(raw, 'its containers').length
  if (count === 0) return [consequence('idle', 'No tasks are running on this node.')]
  return [
    consequence(
      'hold',
      `${counted(count, 'task')} ${count === 1 ? 'stops' : 'stop'} on this node.`,
      ends ? '' : 'Swarm reschedules them on other eligible nodes.',
    ),
  ]
}
