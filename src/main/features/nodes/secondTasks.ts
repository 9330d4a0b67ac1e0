// Temporarily adds a task to services that run only on a node that is about to be drained.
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
  /** Run before the node is drained. */
  readonly before: readonly Step[]
  /** Always runs, even after a failure. */
  readonly after: Step
  /** Lists the services that are still scaled up, as a clause. Empty if there are none. */
  standing(): string
}

/** `scaleUps` must not be empty. `journal` lets Swarmdeck find the extra tasks again after a crash. */
export function secondTasks(scaleUps: readonly ScaleUp[], noted: NotedTasks): SecondTasks {
  /** Services that this operation has scaled up, or may have. */
  const raised = new Map<string, ScaleUp>()
  const names = listed(scaleUps.map(({ name }) => name))
  const isOne = scaleUps.length === 1

  return {
    before: [
      { title: `Scale up ${names} by one task`, take: raiseAll },
      { title: `Wait until ${names} also ${isOne ? 'runs' : 'run'} on another node`, take: awaitAll },
    ],
    after: { title: `Scale ${names} back down`, always: true, take: lowerAll },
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
    // Record it before sending the request, in case the process is killed in between.
    noted.note(each)
    try {
      const isOurs = await scaled(engine, each.id, each.from, each.to, isSecondTry, signal)
      if (!isOurs) settled(each)
      return isOurs
    } catch (error) {
      // If only the response was lost, the update may have been applied.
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
    throw new AppError('engine.failed', `The extra task did not start on another node. ${ended.detail}.`, {
      hint: 'Fix the problem, or drain without starting a second task first.',
    })
  }

  async function* lowerAll(tools: StepTools, signal: AbortSignal): AsyncGenerator<Glimpse, Outcome> {
    const all = [...raised.values()]
    if (all.length === 0) return { state: 'skipped', detail: 'Nothing to scale down' }
    const left: string[] = []
    for (const each of all) {
      // The current replica count shows whether a request with a lost response was applied.
      const answer = yield* insist(tools, signal, (engine, limit) =>
        scaled(engine, each.id, each.to, each.from, true, limit),
      )
      if (answer === null) return { state: 'skipped', detail: 'The cluster did not respond in time' }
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
  `Skipped ${listed(names)}, which someone else has changed`

/**
 * Sets the replica count if it is still `from`.
 * @param isRetry treats a count that is already `to` as the result of an earlier attempt
 * @returns false if someone else changed or removed the service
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
