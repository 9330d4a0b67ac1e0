// Avoids downtime during a drain. Each service that runs only on the drained node gets an extra task on
// another node first, and is scaled back down afterward.
import { AppError } from '#shared/errors.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { StepTools } from '#core/actions/acceptedAction.ts'
import { updateServiceSpec, staleValueError } from '../../services/index.ts'
import { formatList } from '#core/actions/previewText.ts'
import { readService, replicasOf } from '#core/state/read/rawService.ts'
import { retryRequest } from '#core/actions/retryRequest.ts'
import { watch, type StepProgress, type Outcome, type Step } from '#core/actions/steps.ts'
import type { ReplicaJournal } from '#core/actions/actionTools.ts'
import type { ScaleUp } from './drainPlan.ts'
import { watchServiceUpdates } from './watchServiceUpdates.ts'
import { isTransientError } from '#core/jobs/retryPolicy.ts'

export interface TemporaryScaleUp {
  /** The steps to run before the node is drained. */
  readonly before: readonly Step[]
  /** The step that scales the services back down. It runs even if an earlier step failed. */
  readonly after: Step
  /**
   * Describes the services that are still scaled up, such as "web is still scaled to 2 replicas". Empty if
   * there are none.
   */
  describeLeftovers(): string
}

/**
 * `scaleUps` must not be empty. Each change is recorded in `journal`, so that it can be reverted after a
 * crash.
 */
export function createTemporaryScaleUp(
  scaleUps: readonly ScaleUp[],
  journal: ReplicaJournal,
): TemporaryScaleUp {
  /** The services to scale back down. This includes services whose scale-up request got no response. */
  const scaledUp = new Map<string, ScaleUp>()
  const names = formatList(scaleUps.map(({ name }) => name))
  const isSingle = scaleUps.length === 1

  return {
    before: [
      { title: `Scale up ${names} by one task`, run: scaleUpAll },
      { title: `Wait until ${names} also ${isSingle ? 'runs' : 'run'} on another node`, run: waitForAll },
    ],
    after: { title: `Scale ${names} back down`, always: true, run: scaleDownAll },
    describeLeftovers: () =>
      formatList([...scaledUp.values()].map(({ name, to }) => `${name} is still scaled to ${to} replicas`)),
  }

  async function* scaleUpAll(tools: StepTools, signal: AbortSignal): AsyncGenerator<StepProgress, Outcome> {
    const skipped: string[] = []
    for (const each of scaleUps) {
      const result = yield* retryRequest(tools, signal, (engine, timeoutSignal) =>
        scaleUp(engine, each, timeoutSignal),
      )
      if (result === null) return { state: 'stopped' }
      if (!result.value) skipped.push(each.name)
    }
    const all = formatList(
      [...scaledUp.values()].map(({ name, from, to }) => `${name} from ${from} to ${to}`),
    )
    const skippedNote = skipped.length === 0 ? '' : describeSkipped(skipped)
    return scaledUp.size === 0
      ? { state: 'skipped', detail: skippedNote }
      : { state: 'done', detail: [all, skippedNote].filter(Boolean).join('; ') }
  }

  async function scaleUp(engine: Engine, each: ScaleUp, signal: AbortSignal): Promise<boolean> {
    const isRetry = scaledUp.has(each.id)
    scaledUp.set(each.id, each)
    // Journal the change before sending the request, so that it can be reverted after a crash.
    journal.note(each)
    try {
      const wasApplied = await scaleIfUnchanged(engine, each.id, each.from, each.to, isRetry, signal)
      if (!wasApplied) untrack(each)
      return wasApplied
    } catch (error) {
      // After a connection error or timeout, Docker may still have applied the update, so keep tracking the
      // service.
      if (!isTransientError(error) && !signal.aborted) untrack(each)
      throw error
    }
  }

  function untrack({ id }: ScaleUp): void {
    scaledUp.delete(id)
    journal.forget(id)
  }

  async function* waitForAll(tools: StepTools, signal: AbortSignal): AsyncGenerator<StepProgress, Outcome> {
    if (scaledUp.size === 0) return { state: 'skipped', detail: 'No service was scaled up' }
    const result = yield* watch(tools, signal, watchServiceUpdates([...scaledUp.values()]))
    if (result === null) return { state: 'stopped' }
    if (result.state === 'converged') return { state: 'done', detail: result.detail }
    throw new AppError('engine.failed', `The extra task did not start on another node. ${result.detail}.`, {
      hint: 'Fix the problem, or turn off “Start a second task first” and drain again.',
    })
  }

  async function* scaleDownAll(tools: StepTools, signal: AbortSignal): AsyncGenerator<StepProgress, Outcome> {
    const all = [...scaledUp.values()]
    if (all.length === 0) return { state: 'skipped', detail: 'Nothing to scale down' }
    const skipped: string[] = []
    for (const each of all) {
      // With `isRetry` set to true, a service that already has its original replica count counts as restored.
      const result = yield* retryRequest(tools, signal, (engine, timeoutSignal) =>
        scaleIfUnchanged(engine, each.id, each.to, each.from, true, timeoutSignal),
      )
      if (result === null) return { state: 'skipped', detail: 'The cluster did not respond in time' }
      untrack(each)
      if (!result.value) skipped.push(each.name)
    }
    const restored = all
      .filter(({ name }) => !skipped.includes(name))
      .map(({ name, from }) => `${name} back to ${from}`)
    const skippedNote = skipped.length === 0 ? '' : describeSkipped(skipped)
    return {
      state: restored.length === 0 ? 'skipped' : 'done',
      detail: [formatList(restored), skippedNote].filter(Boolean).join('; '),
    }
  }
}

const describeSkipped = (names: readonly string[]): string =>
  `Skipped ${formatList(names)} (changed by someone else)`

/**
 * Sets the replica count if it is still `from`.
 * @param isRetry if true and the count is already `to`, assumes that an earlier attempt succeeded
 * @returns false if someone else changed or removed the service
 */
async function scaleIfUnchanged(
  engine: Engine,
  id: string,
  from: number,
  to: number,
  isRetry: boolean,
  signal: AbortSignal,
): Promise<boolean> {
  try {
    const { Spec: currentSpec } = await readService(engine, id, signal)
    if (isRetry && replicasOf(currentSpec) === to) return true
    await updateServiceSpec(
      engine,
      id,
      {
        apply: ({ Spec: spec }) => {
          const current = replicasOf(spec)
          if (current !== from) throw staleValueError(`The replica count of ${spec.Name}`, from, current)
          return { ...spec, Mode: { ...spec.Mode, Replicated: { ...spec.Mode.Replicated, Replicas: to } } }
        },
      },
      signal,
    )
    return true
  } catch (error) {
    const isExternalChange =
      error instanceof AppError && (error.code === 'engine.conflict' || error.code === 'engine.notFound')
    if (isExternalChange) return false
    throw error
  }
}
