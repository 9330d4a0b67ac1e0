// Previews what happens to a node's tasks, the quorum and the swarm when the node leaves the swarm.
import { assertNever } from '#shared/errors.ts'
import type { Consequence } from '#shared/state/operation.ts'
import { TASK_ID_LABEL } from '#shared/util/dockerLabels.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { readMembership, type SwarmMembership } from '#core/docker/membership/swarmMembership.ts'
import { listContainers } from '#core/docker/api/containers.ts'
import { listRawObjects } from '#core/docker/api/objects.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { consequence, pluralize, formatList } from '#core/actions/previewText.ts'
import { liveTasks } from '../../services/index.ts'
import {
  assertSafeToLeave,
  notInSwarmError,
  losesQuorum,
  readLeaveImpact,
  requiresTypedName,
  type LeaveAction,
  type LeaveImpact,
} from './leaveAction.ts'
import type { PreviewBody } from '#core/actions/defineAction.ts'

/**
 * Throws the same errors as leaving the swarm. The preview has less detail if the nodes cannot be listed: on a
 * worker, on a locked manager, or if the swarm has no leader.
 */
export async function leavePreview(
  engine: Engine,
  getState: () => Promise<ClusterState>,
  action: LeaveAction,
  { connection }: Pick<ActionTools, 'connection'>,
  signal: AbortSignal,
): Promise<PreviewBody> {
  const membership = await readMembership(engine, signal)
  if (membership.state === 'inactive') throw notInSwarmError(membership)
  const impact = await readLeaveImpact(engine, membership, signal)
  if (!action.force) assertSafeToLeave(membership, impact)
  const deletesSwarm = impact.kind === 'swarm'
  return {
    title: deletesSwarm ? 'Delete the swarm?' : `Remove ${membership.name} from its swarm?`,
    consequences: [
      ...(await impactConsequences(engine, getState, membership, impact, signal)),
      ...(await taskConsequences(engine, deletesSwarm, signal)),
      consequence('ok', `Images and volumes will remain on ${membership.name}.`),
    ],
    confirm: deletesSwarm ? 'Leave and delete swarm' : 'Leave swarm',
    destructive: membership.state !== 'pending' || membership.manager,
    typedName: requiresTypedName(impact) ? connection.name : null,
    note: describeUndo(impact),
  }
}

function describeUndo(impact: LeaveImpact): string {
  if (impact.kind === 'swarm') return 'You can undo this only by restoring a backup.'
  return losesQuorum(impact)
    ? 'The node can rejoin only after quorum is restored.'
    : 'You can use a join token to add this server back as a new node.'
}

async function impactConsequences(
  engine: Engine,
  getState: () => Promise<ClusterState>,
  { name, state, managers }: SwarmMembership,
  impact: LeaveImpact,
  signal: AbortSignal,
): Promise<Consequence[]> {
  switch (impact.kind) {
    case 'worker':
      return state === 'pending'
        ? [consequence('ok', `${name} will stop trying to join the swarm.`)]
        : [
            consequence(
              'hold',
              'The swarm will list the node as down until you remove it.',
              managers.length === 0 ? '' : `Managers: ${formatList(managers.map(({ address }) => address))}.`,
            ),
          ]
    case 'manager':
      return [
        impact.quorum
          ? consequence(
              'warn',
              `${name} will be offline but still count as one of ${impact.managers} managers.`,
              `${pluralize(impact.left, 'manager')} will remain reachable, and quorum requires ${impact.needed}. Demote this node first so that it no longer counts as a manager.`,
            )
          : consequence(
              'bad',
              'The swarm will lose quorum.',
              `Only ${impact.left} of ${impact.managers} managers will be reachable, but quorum requires ${impact.needed}. Without quorum, you cannot change the swarm. Demote this node first, or add a manager.`,
            ),
        consequence('hold', 'The swarm will list the node as down until you demote and remove it.'),
      ]
    case 'swarm':
      return [
        consequence('bad', 'The swarm will be deleted.', `${name} is the swarm’s last manager.`),
        ...(await deletedObjectConsequences(engine, getState, signal)),
        ...(impact.workers === 0
          ? []
          : [
              consequence(
                'warn',
                `${pluralize(impact.workers, 'worker')} will be left without a manager.`,
                'Run “docker swarm leave” on each worker.',
              ),
            ]),
      ]
    case 'unknown':
      return [
        consequence(
          'bad',
          `Any swarm state that exists only on ${name} will be lost.`,
          state === 'locked'
            ? 'The node is locked, so Swarmdeck cannot check for other managers. If this node is the last manager, the swarm will be deleted.'
            : 'The swarm has no leader, so the other managers cannot be checked. If too few managers remain, the swarm will be lost.',
        ),
      ]
    default:
      return assertNever(impact)
  }
}

async function deletedObjectConsequences(
  engine: Engine,
  getState: () => Promise<ClusterState>,
  signal: AbortSignal,
): Promise<Consequence[]> {
  const count = async (kind: 'secret' | 'config'): Promise<number> =>
    (await listRawObjects(engine, kind, signal, { about: `${kind}s` })).length
  const [state, secrets, configs] = await Promise.all([getState(), count('secret'), count('config')])
  const services = state.services.size
  const tasks = liveTasks([...state.tasks.values()]).length
  const networks = [...state.networks.values()].filter(
    ({ scope, ingress }) => scope === 'swarm' && !ingress,
  ).length
  const objects = [
    ...(secrets === 0 ? [] : [pluralize(secrets, 'secret')]),
    ...(configs === 0 ? [] : [pluralize(configs, 'config')]),
    ...(networks === 0 ? [] : [pluralize(networks, 'network')]),
  ]
  return [
    ...(services === 0
      ? []
      : [
          consequence(
            'bad',
            `${pluralize(services, 'service')} will be deleted.`,
            `This affects ${pluralize(tasks, 'task')} across all nodes. The service definitions exist only in the swarm.`,
          ),
        ]),
    ...(objects.length === 0
      ? []
      : [
          consequence(
            'bad',
            `${formatList(objects)} will be deleted.`,
            secrets === 0 ? '' : 'Docker cannot export secret values, so make sure you have your own copies.',
          ),
        ]),
  ]
}

/** Counts containers instead of tasks, because that also works on workers and locked managers. */
async function taskConsequences(
  engine: Engine,
  deletesSwarm: boolean,
  signal: AbortSignal,
): Promise<Consequence[]> {
  const filters = { label: [TASK_ID_LABEL] }
  const count = (await listContainers(engine, signal, { filters, about: 'its containers' })).length
  if (count === 0) return [consequence('idle', 'No tasks are running on this node.')]
  return [
    consequence(
      'hold',
      `${pluralize(count, 'task')} will stop on this node.`,
      deletesSwarm ? '' : 'Swarm will reschedule each task on another eligible node.',
    ),
  ]
}
