// One task more for services whose tasks are all on a node that is about to be drained, and the way back after.
import { AppError } from '../../../shared/errors.ts'
import { passes } from '../../core/actions/follow.ts'
import type { Engine } from '../../core/docker/engine.ts'
import type { StepTools } from '../../core/actions/accepted.ts'
import { changeService, movedMeanwhile } from '../services/index.ts'
import { listed } from '../../core/actions/consequence.ts'
import { readService, replicasOf } from '../../core/state/read/rawService.ts'
import { insist, watch, type Glimpse, type Outcome, type Step } from '../../core/actions/steps.ts'
import type { NotedTasks } from '../../core/actions/tools.ts'
import type { ScaleUp } from './drainPlan.ts'
import { followAll } from './followAll.ts'

export interface SecondTasks {
  /** To be taken before the node is drained. */
  readonly before: readonly Step[]
  /** To be taken whatever happens. */
  readonly after: Step
  /** What of it is still so, as a clause; empty where everything is as it was. */
  standing(): string
}

/** @param scaleUps at least one @param noted what the next program reads where this one is killed in the middle */
export function secondTasks(scaleUps: readonly ScaleUp[], noted: NotedTasks): SecondTasks {
  /** Those that have, or may have, one task more by our doing. */
  const raised = new Map<string, ScaleUp>()
  const names = listed(scaleUps.map(({ name }) => name))
  const isOne = scaleUps.length === 1

  return {
    before: [
      { title: `Ask for one task more of ${names}`, take: raiseAll },
      { title: `Wait until ${names} ${isOne ? 'runs' : 'run'} elsewhere too`, take: awaitAll },
    ],
    after: { title: `Take the second task of ${names} back`, always: true, take: lowerAll },
    standing: () => listed([...raised.values()].map(({ name, to }) => `${name} is left at ${to} replicas`)),
  }

  async function* raiseAll(tools: StepTools, signal: AbortSignal): AsyncGenerator<Glimpse, Outcome> {
    const left: string[] = []
    for (const each of scaleUps) {
      const answer = yield* insist(tools, signal, (engine, limit) => raise(engine, each, limit))
      if (answer === null) return { state: 'stopped' }
      if (!answer.value) left.push(each.name)
    }
    const all = listed([...raised.values()].map(({ name, from, to }) => `${name} from ${from} to ${to}`))
    const others = left.length === 0 ? '' : changedByOthers(left)
    return raised.size === 0
      ? { state: 'skipped', detail: others }
      : { state: 'done', detail: [all, others].filter(Boolean).join('; ') }
  }

  async function raise(engine: Engine, each: ScaleUp, signal: AbortSignal): Promise<boolean> {
    const isSecondTry = raised.has(each.id)
    raised.set(each.id, each)
    // Before it is asked for: from then on it may be so.
    noted.note(each)
    try {
      const isOurs = await scaled(engine, each.id, each.from, each.to, isSecondTry, signal)
      if (!isOurs) settled(each)
      return isOurs
    } catch (error) {
      // Where only the answer was lost, it may have been done.
      if (!passes(error) && !signal.aborted) settled(each)
      throw error
    }
  }

  function settled({ id }: ScaleUp): void {
    raised.delete(id)
    noted.forget(id)
  }

  async function* awaitAll(tools: StepTools, signal: AbortSignal): AsyncGenerator<Glimpse, Outcome> {
    if (raised.size === 0) return { state: 'skipped', detail: 'Nothing to wait for' }
    const ended = yield* watch(tools, signal, followAll([...raised.values()]))
    if (ended === null) return { state: 'stopped' }
    if (ended.state === 'converged') return { state: 'done', detail: ended.detail }
    throw new AppError('engine.failed', `No second task runs elsewhere. ${ended.detail}.`, {
      hint: 'Correct that, or drain without a second task first.',
    })
  }

  async function* lowerAll(tools: StepTools, signal: AbortSignal): AsyncGenerator<Glimpse, Outcome> {
    const all = [...raised.values()]
    if (all.length === 0) return { state: 'skipped', detail: 'Nothing to take back' }
    const left: string[] = []
    for (const each of all) {
      // The number that is asked for now tells whether an answer that was lost was a yes.
      const answer = yield* insist(tools, signal, (engine, limit) =>
        scaled(engine, each.id, each.to, each.from, true, limit),
      )
      if (answer === null) return { state: 'skipped', detail: 'The cluster did not answer in time' }
      settled(each)
      if (!answer.value) left.push(each.name)
    }
    const back = all
      .filter(({ name }) => !left.includes(name))
      .map(({ name, from }) => `${name} back to ${from}`)
    const others = left.length === 0 ? '' : changedByOthers(left)
    return {
      state: back.length === 0 ? 'skipped' : 'done',
      detail: [listed(back), others].filter(Boolean).join('; '),
    }
  }
}

const changedByOthers = (names: readonly string[]): string =>
  `${listed(names)} ${names.length === 1 ? 'was' : 'were'} changed by others meanwhile and left so`

/**
 * Changes the replicas where they are still `from`.
 * @param orDone whether `to` counts as done by an earlier try
 * @returns false where others changed or removed it
 */
async function scaled(
  engine: Engine,
  id: string,
  from: number,
  to: number,
  orDone: boolean,
  signal: AbortSignal,
): Promise<boolean> {
  try {
    const { Spec: present } = await readService(engine, id, signal)
    if (orDone && replicasOf(present) === to) return true
    await changeService(
      engine,
      id,
      {
        apply: ({ Spec: spec }) => {
          const now = replicasOf(spec)
          if (now !== from) throw movedMeanwhile(`The replicas of ${spec.Name}`, from, now)
          return { ...spec, Mode: { ...spec.Mode, Replicated: { ...spec.Mode.Replicated, Replicas: to } } }
        },
      },
      signal,
    )
    return true
  } catch (error) {
    const isTheirs =
      error instanceof AppError && (error.code === 'engine.conflict' || error.code === 'engine.notFound')
    if (isTheirs) return false
    throw error
  }
}
