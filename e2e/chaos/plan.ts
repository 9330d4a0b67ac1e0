// Generates an endless sequence of test steps. The sequence depends only on the seed, so a run can be
// replayed.
import { backup } from './actions/backup.ts'
import { deploy } from './actions/deploy.ts'
import { drain } from './actions/drain.ts'
import { git } from './actions/git.ts'
import { image } from './actions/image.ts'
import { lostNode } from './actions/lostNode.ts'
import { migrate } from './actions/migrate.ts'
import { brokenMove, move } from './actions/move.ts'
import { moveBack } from './actions/moveBack.ts'
import { remove } from './actions/remove.ts'
import { rename } from './actions/rename.ts'
import { restart } from './actions/restart.ts'
import { restore } from './actions/restore.ts'
import { retention } from './actions/retention.ts'
import { rule } from './actions/rule.ts'
import type { DestinationKind } from './destination.ts'
import { listFailureKinds } from './failures.ts'
import { Random } from './random.ts'
import type { Action, ScheduledFailure, Step } from './step.ts'

/**
 * To add a kind of action, write a file in actions/ and list it here. `weight` sets how often the action
 * occurs, relative to the other actions. A new kind changes the steps of every seed, so turn each finding into a
 * regular test.
 */
const actionKinds: ReadonlyArray<{ kind: string; weight: number; create: (random: Random) => Action }> = [
  { kind: 'backup', weight: 2, create: backup },
  { kind: 'restore', weight: 3, create: restore },
  { kind: 'lostNode', weight: 3, create: lostNode },
  { kind: 'migrate', weight: 1, create: migrate },
  { kind: 'remove', weight: 1, create: remove },
  { kind: 'move', weight: 2, create: move },
  { kind: 'moveBack', weight: 3, create: moveBack },
  { kind: 'brokenMove', weight: 2, create: brokenMove },
  { kind: 'restart', weight: 2, create: restart },
  { kind: 'deploy', weight: 2, create: deploy },
  { kind: 'drain', weight: 1, create: drain },
  { kind: 'rename', weight: 1, create: rename },
  { kind: 'retention', weight: 1, create: retention },
  { kind: 'rule', weight: 1, create: rule },
  { kind: 'image', weight: 2, create: image },
  { kind: 'git', weight: 1, create: git },
]
export const actionKindNames = actionKinds.map(({ kind }) => kind)

const FAILURE_PERCENT = 50

/**
 * Shuffles the lists of actions and failures, and uses each list completely before shuffling it again. A
 * short run therefore still covers every kind.
 */
export function* planSteps(seed: number, destination: DestinationKind): Generator<Step, never> {
  const actions = deal(
    new Random(`${seed}/actions`),
    actionKinds.flatMap((each) => Array.from({ length: each.weight }, () => each)),
  )
  const failures = deal(new Random(`${seed}/failures`), listFailureKinds(destination))
  for (let number = 1; ; number += 1) {
    const random = new Random(`${seed}/${number}`)
    const { kind, create } = actions.next().value
    const action = create(random)
    const failure =
      action.requiredFailure ??
      (action.withoutFailure !== true && random.chance(FAILURE_PERCENT)
        ? { ...pickTiming(random), ...(action.failure ?? failures.next().value(random)) }
        : null)
    yield { id: String(number), kind, action, failure }
  }
}

function* deal<T>(random: Random, deck: readonly T[]): Generator<T, never> {
  while (true) yield* random.shuffle(deck)
}

const pickTiming = (random: Random): Pick<ScheduledFailure, 'delayMs' | 'durationMs'> => ({
  delayMs: random.chance(20) ? null : random.integer(1, random.pick([10, 40, 100])) * 100,
  // A 40-second failure is long enough for Swarm to mark the node as down.
  durationMs: random.chance(20) ? 40_000 : random.integer(2, 10) * 1000,
})

export function describeStep({ id, action, failure }: Step): string {
  if (failure === null) return `${id}. ${action.description}`
  const { delayMs } = failure
  const start =
    delayMs === null
      ? 'beforehand'
      : delayMs === 'untilStopped'
        ? 'once it has stopped'
        : `after ${delayMs / 1000} s`
  return `${id}. ${action.description}; ${start}, ${failure.description} for ${failure.durationMs / 1000} s`
}
