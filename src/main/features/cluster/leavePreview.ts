// What leaving its swarm would cost: the tasks of this machine, the quorum, or the swarm itself.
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

/**
 * GET /info; on a manager GET /nodes, /secrets, /configs; GET /containers/json. A worker, a locked manager and one that
 * nobody leads tell less. Errors: as the action itself.
 */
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
    title: ends ? 'End the swarm?' : `Take ${standing.name} out of its swarm?`,
    intro: '',
    consequences: [
      ...(await costOf(engine, picture, standing, loss, signal)),
      ...(await tasksHere(engine, ends, signal)),
      consequence('ok', `Images and volumes stay on ${standing.name}.`),
    ],
    confirm: ends ? 'Leave and end swarm' : 'Leave swarm',
    destructive: standing.state !== 'pending' || standing.manager,
    typedName: wantsName(loss) ? connection.name : null,
    note: wayBack(loss),
  }
}

function wayBack(loss: Loss): string {
  if (loss.kind === 'swarm') return 'Cannot be undone, except from a backup.'
  return losesQuorum(loss)
    ? 'It can join again only once the swarm has its quorum back.'
    : 'It can join again with a join token, as another node.'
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
        ? [consequence('ok', `${name} gives up joining.`)]
        : [
            consequence(
              'hold',
              'The managers list it as down until it is removed there.',
              managers.length === 0 ? '' : `They are ${listed(managers.map(({ address }) => address))}.`,
            ),
          ]
    case 'manager':
      return [
        loss.quorum
          ? consequence(
              'warn',
              `${name} still counts as one of ${loss.managers} managers, but offline.`,
              `${loss.left} answer then and ${loss.needed} are needed. Demoted first, it leaves as a worker and is not counted.`,
            )
          : consequence(
              'bad',
              'The swarm loses its quorum.',
              `${loss.left} of ${loss.managers} managers answer then, and ${loss.needed} are needed: nothing can be changed any more. Demote it first, or add a manager.`,
            ),
        consequence('hold', 'The managers list it as down until it is demoted and removed there.'),
      ]
    case 'swarm':
      return [
        consequence('bad', 'The swarm ends.', `${name} is its last manager.`),
        ...(await contents(engine, picture, signal)),
        ...(loss.workers === 0
          ? []
          : [
              consequence(
                'warn',
                `${counted(loss.workers, 'worker')} ${loss.workers === 1 ? 'stays' : 'stay'} in a swarm without managers.`,
                'Each has to leave it on its own: docker swarm leave.',
              ),
            ]),
      ]
    case 'unknown':
      return [
        consequence(
          'bad',
          `What only ${name} holds of the swarm is lost.`,
          state === 'locked'
            ? 'It is locked, so the others cannot be asked. If it is the last manager, the swarm ends.'
            : 'Nobody leads the swarm, so the others cannot be asked. If too few managers are left, the swarm ends.',
        ),
      ]
    default:
      return assertNever(loss)
  }
}

/** What the swarm's end takes away. */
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
            `${counted(services, 'service')} ${services === 1 ? 'is' : 'are'} gone.`,
            `${counted(tasks, 'task')} on all nodes; their definitions are nowhere else.`,
          ),
        ]),
    ...(kept.length === 0
      ? []
      : [
          consequence(
            'bad',
            `${listed(kept)} ${secrets + configs + networks === 1 ? 'is' : 'are'} gone.`,
            secrets === 0 ? '' : 'A secret cannot be read back before.',
          ),
        ]),
  ]
}

/** GET /containers/json, which workers and locked managers answer too. */
async function tasksHere(engine: Engine, ends: boolean, signal: AbortSignal): Promise<Consequence[]> {
  const query = { filters: { label: ['com.docker.swarm.task.id'] } }
  const raw = await askJson(engine, { path: '/containers/json', query, about: 'its containers' }, signal)
  const count = listOf(raw, 'its containers').length
  if (count === 0) return [consequence('idle', 'No task runs here.')]
  return [
    consequence(
      'hold',
      `${counted(count, 'task')} ${count === 1 ? 'stops' : 'stop'} here.`,
      ends ? '' : 'Their services start them on other nodes that fit.',
    ),
  ]
}
