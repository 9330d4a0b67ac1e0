// Describes the effects of draining a node, for the drain and removal previews.
import type { Consequence, ServicePlace } from '../../../shared/model/operation.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import { consequence, counted, listed } from '../../core/actions/consequence.ts'
import type { DrainPlan, Move } from './drainPlan.ts'

/** @param scaleUpFirst null for a removal, which has no such option and lists the local volumes itself */
export function emptying(
  { hostname }: SwarmNode,
  plan: DrainPlan,
  scaleUpFirst: boolean | null,
): Consequence[] {
  const { moves } = plan
  if (moves.length === 0) return [consequence('idle', `No tasks are running on ${hostname}.`)]
  const volumes = inThem(moves, ({ leaves }) => leaves)
  const paths = inThem(moves, ({ leavesPaths }) => leavesPaths)
  return [
    ...moving(moves.filter(({ placed }) => placed > 0)),
    ...moves.filter(({ fate, placed, tasks }) => fate === 'moves' && placed < tasks).map(homeless),
    ...ending(moves.filter((move) => move.fate === 'ends' && !isOver(move))),
    ...over(moves.filter(isOver)),
    ...finishing(moves.filter(({ fate }) => fate === 'finishes')),
    ...(volumes.length > 0 && scaleUpFirst !== null
      ? [
          consequence(
            'warn',
            `Local volumes stay on ${hostname}.`,
            `${listed(volumes)}: the task starts with an empty volume on the new node.`,
          ),
        ]
      : []),
    ...(paths.length > 0
      ? [
          consequence(
            'warn',
            `Data in host paths stays on ${hostname}.`,
            `${listed(paths)}: the other node must have ${paths.length === 1 ? 'this path' : 'these paths'} too.`,
          ),
        ]
      : []),
    ...gaps(plan, scaleUpFirst),
  ]
}

/** A replicated service whose tasks are not replaced. */
const isOver = ({ fate, service }: Move): boolean => fate === 'ends' && service.mode.kind === 'replicated'
const count = (moves: readonly Move[]): number => moves.reduce((sum, { tasks }) => sum + tasks, 0)
const names = (moves: readonly Move[]): string => listed(moves.map(({ service }) => service.name))
/** Returns entries such as `cache of web`. */
const inThem = (moves: readonly Move[], what: (move: Move) => readonly string[]): string[] =>
  moves.flatMap((move) => what(move).map((each) => `${each} of ${move.service.name}`))

function moving(moves: readonly Move[]): Consequence[] {
  if (moves.length === 0) return []
  const all = moves.reduce((sum, { placed }) => sum + placed, 0)
  const each = moves.map(({ service, placed }) =>
    placed === 1 ? service.name : `${service.name} (${placed})`,
  )
  return [consequence('hold', `${counted(all, 'task')} ${all === 1 ? 'moves' : 'move'}.`, listed(each))]
}

function homeless({ service, tasks, placed, why }: Move): Consequence {
  const without = tasks - placed
  const which = placed > 0 ? `${without} of ${tasks} tasks` : tasks === 1 ? 'its task' : `${tasks} tasks`
  return consequence('bad', `${service.name} has no other node for ${which}.`, why)
}

function ending(moves: readonly Move[]): Consequence[] {
  if (moves.length === 0) return []
  const all = count(moves)
  return [
    consequence(
      'hold',
      `${counted(all, 'global task')} ${all === 1 ? 'stops' : 'stop'}.`,
      `${names(moves)}: global services run one task per node, so their tasks do not move.`,
    ),
  ]
}

function over(moves: readonly Move[]): Consequence[] {
  if (moves.length === 0) return []
  const all = count(moves)
  return [
    consequence(
      'warn',
      `${counted(all, 'task')} ${all === 1 ? 'stops and is' : 'stop and are'} not restarted.`,
      `${names(moves)}: the restart condition is none.`,
    ),
  ]
}

function finishing(moves: readonly Move[]): Consequence[] {
  if (moves.length === 0) return []
  const all = count(moves)
  const global = moves.filter(({ service }) => service.mode.kind === 'global-job')
  return [
    consequence(
      'hold',
      `${counted(all, 'job task')} ${all === 1 ? 'runs' : 'run'} to completion on this node.`,
      `The drain waits for ${names(moves)}.${global.length === 0 ? '' : ` Swarm stops ${names(global)} on this node as soon as any of its other tasks finishes.`}`,
    ),
  ]
}

function gaps({ moves, scaleUps, leftOut, several }: DrainPlan, scaleUpFirst: boolean | null): Consequence[] {
  const ended = moves.filter(isOver).map(({ service }) => service.name)
  const lacking = leftOut.filter(({ name }) => !ended.includes(name))
  const all = [...scaleUps, ...lacking].map(({ name }) => name)
  if (all.length === 0) return []
  if (scaleUpFirst !== true) {
    const way =
      scaleUps.length === 0 || scaleUpFirst === null ? '' : ' Starting a second task first avoids that.'
    return [
      consequence(
        'warn',
        `${listed(all)} will be down briefly.`,
        `All ${all.length === 1 ? 'its' : 'their'} tasks are ${several ? 'on these nodes' : 'on this node'} and stop before their replacements start.${way}`,
      ),
    ]
  }
  return [
    ...(scaleUps.length === 0
      ? []
      : [
          consequence(
            'ok',
            `${listed(scaleUps.map(({ name }) => name))} ${scaleUps.length === 1 ? 'stays' : 'stay'} up.`,
            `${scaleUps.length === 1 ? 'It gets' : 'Each gets'} an extra task on another node until the drain is complete.`,
          ),
        ]),
    ...lacking.map(({ name, why }) =>
      consequence('warn', `${name} will still be down briefly.`, `It cannot run a second task: ${why}.`),
    ),
  ]
}

export const placesOf = ({ moves }: DrainPlan): ServicePlace[] =>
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
    note: noteOf(move),
  }))

function noteOf(move: Move): string {
  if (move.fate === 'finishes') return 'The drain waits for it.'
  if (move.fate === 'ends')
    return isOver(move) ? 'It is not restarted.' : 'Global service: one task per node.'
  const left = [...move.leaves, ...move.leavesPaths]
  if (move.why !== '' || left.length === 0) return move.why
  return `${listed(left)} ${left.length === 1 ? 'stays' : 'stay'} behind.`
}
