// Restarts services one at a time, so that the scheduler redistributes their tasks.
import { AppError } from '#shared/errors.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { watchServiceUpdate } from '#core/actions/watchServiceUpdate.ts'
import type { Engine } from '#core/docker/engine.ts'
import { isNotFound } from '#core/docker/notFound.ts'
import { normalizeService } from '#core/state/records/serviceRecord.ts'
import type { AcceptedAction, StepTools } from '#core/actions/acceptedAction.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { updateServiceSpec } from '../../services/index.ts'
import { pluralize } from '#core/actions/previewText.ts'
import { readService } from '#core/state/read/rawService.ts'
import { retryRequest } from '#core/actions/retryRequest.ts'
import { runSteps, watch, type StepProgress, type Outcome, type Step } from '#core/actions/steps.ts'
import { rebalanceCommands, getSkipReason, type RebalanceAction } from './rebalancePreview.ts'
import { readRebalanceContext } from './rebalanceContext.ts'

/**
 * Prepares one restart step per service. Nothing changes until the caller runs the steps. Throws AppError
 * `engine.notFound` if none of the services exists.
 */
export async function rebalance(
  engine: Engine,
  action: RebalanceAction,
  tools: ActionTools,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  const { services } = await readRebalanceContext(
    engine,
    await tools.clusterState(signal),
    action.services,
    signal,
  )
  const done: string[] = []
  const names = services.map(({ name }) => name)
  const summaries = {
    done: () => `${pluralize(done.length, 'service')} restarted`,
    describeState: () =>
      done.length === 0
        ? 'No service finished restarting'
        : `${done.length} of ${pluralize(services.length, 'service')} restarted`,
  }
  const steps = services.map((service) => restartStep(service, () => done.push(service.name)))
  return {
    target: { kind: 'cluster', id: tools.connection.id, name: tools.connection.name },
    follow: { kind: 'steps', run: (each, stop) => runSteps(steps, summaries, each, stop) },
    warnings: [],
    undo: null,
    action: { ...action, services: names },
    commands: rebalanceCommands(names),
  }
}

function restartStep(service: Service, onDone: () => void): Step {
  const { id, name } = service
  return {
    title: `Restart ${name}`,
    async *run(tools: StepTools, signal: AbortSignal): AsyncGenerator<StepProgress, Outcome> {
      // This check uses the service's state from the start of the rebalance. `restartOnce` checks its current
      // state.
      const skipReason = getSkipReason(service)
      if (skipReason !== null) return { state: 'skipped', detail: skipReason }
      const restart = restartOnce(id)
      try {
        const started = yield* retryRequest(tools, signal, restart)
        if (started === null) return { state: 'stopped' }
        if (started.value !== null) return { state: 'skipped', detail: started.value }
      } catch (error) {
        if (!isNotFound(error)) throw error
        return { state: 'skipped', detail: 'Someone else removed the service' }
      }
      const result = yield* watch(tools, signal, watchServiceUpdate(id, false))
      // The user stopped the rebalance. Docker still finishes restarting this service.
      if (result === null) return { state: 'stopped' }
      if (result.state === 'converged') {
        onDone()
        return { state: 'done', detail: result.detail }
      }
      if (result.state === 'superseded') return { state: 'skipped', detail: result.detail }
      throw new AppError('engine.failed', `${name} failed to restart. ${result.detail}.`, {
        hint: 'Check the failed service before you try again. The remaining services were not changed.',
      })
    },
  }
}

/**
 * Returns a function that restarts a service by incrementing ForceUpdate. The function is safe to retry
 * after a lost response, because it increments the counter only once.
 *
 * Minutes may have passed since the rebalance began, so the function first checks the service again. It
 * returns the reason if the service must be skipped, and null otherwise.
 */
function restartOnce(id: string): (engine: Engine, signal: AbortSignal) => Promise<string | null> {
  let targetCounter: number | null = null
  return async (engine, signal) => {
    const current = await readService(engine, id, signal)
    if (targetCounter !== null && (current.Spec.TaskTemplate.ForceUpdate ?? 0) >= targetCounter) return null
    const skipReason = getSkipReason(normalizeService(current))
    if (skipReason !== null) return skipReason
    await updateServiceSpec(
      engine,
      id,
      {
        apply: ({ Spec: spec }) => {
          targetCounter = (spec.TaskTemplate.ForceUpdate ?? 0) + 1
          return { ...spec, TaskTemplate: { ...spec.TaskTemplate, ForceUpdate: targetCounter } }
        },
      },
      signal,
    )
    return null
  }
}
