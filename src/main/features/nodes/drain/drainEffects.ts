// Describes the effects of draining a node, for the drain and removal previews.
import type { Consequence, ServiceRelocation } from '#shared/state/operation.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { consequence, forService, pluralize, formatList } from '#core/actions/previewText.ts'
import type { DrainPlan, ServiceMove } from './drainPlan.ts'

/**
 * Describes what a drain does to the node's tasks. The preflight reports data in host paths.
 * @param scaleUpFirst whether services are scaled up before the drain. Pass null when previewing a node
 * removal, which has no scale-up option. The result then omits local volumes, because the removal preview
 * lists them separately.
 */
export function describeDrain(
  { hostname }: SwarmNode,
  plan: DrainPlan,
  scaleUpFirst: boolean | null,
): Consequence[] {
  const { moves } = plan
  if (moves.length === 0) return [consequence('idle', `No tasks are running on ${hostname}.`)]
  const relocated = moves.filter(({ placed }) => placed > 0)
  const volumes = listPerService(relocated, ({ localVolumes }) => localVolumes)
  return [
    ...describeMoves(relocated),
    ...moves.filter(({ fate, placed, tasks }) => fate === 'moves' && placed < tasks).map(describeUnplaced),
    ...describeGlobalTasks(moves.filter((move) => move.fate === 'ends' && !isNotRestarted(move))),
    ...describeNotRestarted(moves.filter(isNotRestarted)),
    ...describeJobs(moves.filter(({ fate }) => fate === 'finishes')),
    ...(volumes.length > 0 && scaleUpFirst !== null
      ? [
          {
            code: 'drain.leavesVolumes',
            ...consequence(
              // The preflight already refuses to move the only task of a service away from its data.
              relocated.some((move) => move.localVolumes.length > 0 && move.service.desired > 1)
                ? 'warn'
                : 'hold',
              `Local volumes will stay on ${hostname}.`,
              `${formatList(volumes)}: the task will start with an empty volume on the new node.`,
            ),
          },
        ]
      : []),
    ...describeDowntime(plan, scaleUpFirst),
  ]
}

/**
 * True for a replicated service whose restart condition is `none`. Swarm does not replace the tasks of such a
 * service.
 */
const isNotRestarted = ({ fate, service }: ServiceMove): boolean =>
  fate === 'ends' && service.mode.kind === 'replicated'
const countTasks = (moves: readonly ServiceMove[]): number => moves.reduce((sum, { tasks }) => sum + tasks, 0)
const formatNames = (moves: readonly ServiceMove[]): string =>
  formatList(moves.map(({ service }) => service.name))
/** Labels each volume or path with its service, for example "cache of web". */
const listPerService = (
  moves: readonly ServiceMove[],
  getItems: (move: ServiceMove) => readonly string[],
): string[] => moves.flatMap((move) => getItems(move).map((each) => `${each} of ${move.service.name}`))

function describeMoves(moves: readonly ServiceMove[]): Consequence[] {
  if (moves.length === 0) return []
  const all = moves.reduce((sum, { placed }) => sum + placed, 0)
  const each = moves.map(({ service, placed }) =>
    placed === 1 ? service.name : `${service.name} (${placed})`,
  )
  return [consequence('hold', `${pluralize(all, 'task')} will move.`, formatList(each))]
}

function describeUnplaced({ service, tasks, placed, why }: ServiceMove): Consequence {
  const unplaced = tasks - placed
  const taskLabel = placed > 0 ? `${unplaced} of ${tasks} tasks` : tasks === 1 ? 'its task' : `${tasks} tasks`
  const unplacedTasks = consequence('bad', `${service.name}: no other node can run ${taskLabel}.`, why)
  return forService(service.name, unplacedTasks, `No other node can run ${taskLabel}.`)
}

function describeGlobalTasks(moves: readonly ServiceMove[]): Consequence[] {
  if (moves.length === 0) return []
  const all = countTasks(moves)
  return [
    consequence(
      'hold',
      `${pluralize(all, 'global task')} will stop.`,
      `${formatNames(moves)}: global services run one task per node, so their tasks do not move.`,
    ),
  ]
}

function describeNotRestarted(moves: readonly ServiceMove[]): Consequence[] {
  if (moves.length === 0) return []
  const all = countTasks(moves)
  return [
    consequence(
      'warn',
      `${pluralize(all, 'task')} will stop and will not be restarted.`,
      `The restart condition is “none” for ${formatNames(moves)}.`,
    ),
  ]
}

function describeJobs(moves: readonly ServiceMove[]): Consequence[] {
  if (moves.length === 0) return []
  const all = countTasks(moves)
  const global = moves.filter(({ service }) => service.mode.kind === 'global-job')
  return [
    consequence(
      'hold',
      `${pluralize(all, 'job task')} will run to completion on this node.`,
      `The drain will wait for ${formatNames(moves)}.${global.length === 0 ? '' : ` Swarm will stop ${formatNames(global)} on this node as soon as another task of the same job finishes.`}`,
    ),
  ]
}

function describeDowntime(
  { moves, scaleUps, notScaled, hasOtherNodes }: DrainPlan,
  scaleUpFirst: boolean | null,
): Consequence[] {
  const notRestartedNames = moves.filter(isNotRestarted).map(({ service }) => service.name)
  const unprotected = notScaled.filter(({ name }) => !notRestartedNames.includes(name))
  const all = [...scaleUps, ...unprotected].map(({ name }) => name)
  if (all.length === 0) return []
  if (scaleUpFirst !== true) {
    const location = hasOtherNodes ? 'on these nodes' : 'on this node'
    return [
      consequence(
        'warn',
        `${formatList(all)} will be down briefly.`,
        `All ${all.length === 1 ? 'its' : 'their'} tasks are ${location}.`,
      ),
    ]
  }
  return [
    ...(scaleUps.length === 0
      ? []
      : [
          consequence(
            'ok',
            `${formatList(scaleUps.map(({ name }) => name))} will remain available.`,
            `${scaleUps.length === 1 ? 'The' : 'Each'} service will run an extra task on another node until the drain is complete.`,
          ),
        ]),
    ...unprotected.map(({ name, why }) =>
      forService(
        name,
        consequence(
          'warn',
          `${name} will still have brief downtime.`,
          `The service cannot run a second task because ${why}.`,
        ),
        'Will still have brief downtime.',
      ),
    ),
  ]
}

export const toPlacementRows = ({ moves }: DrainPlan): ServiceRelocation[] =>
  moves.map((move) => ({
    service: move.service.name,
    tasks: move.tasks,
    fate:
      move.fate !== 'moves'
        ? move.fate
        : move.placed === move.tasks
          ? 'moves'
          : move.placed === 0
            ? 'nowhere'
            : 'partly',
    to: move.to.map(({ hostname }) => hostname),
    note: describeRelocation(move),
  }))

function describeRelocation(move: ServiceMove): string {
  if (move.fate === 'finishes') return 'The drain will wait for this job to finish.'
  if (move.fate === 'ends')
    return isNotRestarted(move) ? 'Will not be restarted.' : 'Global service: one task per node.'
  const { possiblyShared = [] } = move.service.data
  const leftBehind = [...move.localVolumes, ...move.hostPaths].filter(
    (each) => !possiblyShared.includes(each),
  )
  if (move.why !== '' || leftBehind.length === 0) return move.why
  return `${formatList(leftBehind)} will stay on this node.`
}
