// Restarts services one at a time, so that the scheduler redistributes their tasks.
import { AppError } from '../../../shared/errors.ts'
import type { Service } from '../../../shared/model/service.ts'
import { followService } from '../../core/actions/followService.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { normalizeService } from '../../core/state/records/serviceRecord.ts'
import type { Accepted, StepTools } from '../../core/actions/accepted.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { changeService, refuseFloatingDatabases } from '../services/index.ts'
import { counted } from '../../core/actions/consequence.ts'
import { readService } from '../../core/state/read/rawService.ts'
import { insist, takeSteps, watch, type Glimpse, type Outcome, type Step } from '../../core/actions/steps.ts'
import { rebalanceCommands, unfit, type RebalanceAction } from './rebalancePreview.ts'
import { readRebalanceScene } from './rebalanceScene.ts'

/** Changes nothing before the first step. Errors: `engine.notFound` if none of the services exists. */
export async function rebalance(
  engine: Engine,
  action: RebalanceAction,
  tools: ActionTools,
  signal: AbortSignal,
): Promise<Accepted> {
  const { services } = await readRebalanceScene(engine, await tools.picture(signal), action.services, signal)
  if (tools.caller.ruleId !== undefined)
    await refuseFloatingDatabases(
      engine,
      services.filter((each) => unfit(each) === null).map(({ id }) => id),
      'Or remove the service from the rule.',
      signal,
    )
  const done: string[] = []
  const names = services.map(({ name }) => name)
  const closing = {
    done: () => `${counted(done.length, 'service')} restarted`,
    standing: () =>
      done.length === 0
        ? 'No service finished restarting'
        : `${done.length} of ${counted(services.length, 'service')} restarted`,
  }
  const steps = services.map((service) => restarting(service, () => done.push(service.name)))
  return {
    target: { kind: 'cluster', id: tools.connection.id, name: tools.connection.name },
    follow: { kind: 'steps', run: (each, stop) => takeSteps(steps, closing, each, stop) },
    warnings: [],
    undo: null,
    action: { ...action, services: names },
    commands: rebalanceCommands(names),
  }
}

function restarting(service: Service, onDone: () => void): Step {
  const { id, name } = service
  return {
    title: `Restart ${name}`,
    async *take(tools: StepTools, signal: AbortSignal): AsyncGenerator<Glimpse, Outcome> {
      // A service that the preview listed as skipped stays skipped, even if it could be restarted now.
      const leftOut = unfit(service)
      if (leftOut !== null) return { state: 'skipped', detail: leftOut }
      const restart = restartOnce(id)
      try {
        const begun = yield* insist(tools, signal, restart)
        if (begun === null) return { state: 'stopped' }
        if (begun.value !== null) return { state: 'skipped', detail: begun.value }
      } catch (error) {
        if (!(error instanceof AppError) || error.code !== 'engine.notFound') throw error
        return { state: 'skipped', detail: 'Someone else removed the service' }
      }
      const ended = yield* watch(tools, signal, followService(id, false))
      // Docker continues the update even though the operation was stopped.
      if (ended === null) return { state: 'stopped' }
      if (ended.state === 'converged') {
        onDone()
        return { state: 'done', detail: ended.detail }
      }
      if (ended.state === 'superseded') return { state: 'skipped', detail: ended.detail }
      throw new AppError('engine.failed', `${name} failed to restart. ${ended.detail}.`, {
        hint: 'Check that service first. The remaining services were not changed.',
      })
    },
  }
}

/**
 * Increments ForceUpdate, but only once, even if retried after a lost response. Rechecks the service first,
 * because minutes may have passed since it was selected, and returns the reason if it must now be skipped.
 */
function restartOnce(id: string): (engine: Engine, signal: AbortSignal) => Promise<string | null> {
  let wanted: number | null = null
  return async (engine, signal) => {
    const now = await readService(engine, id, signal)
    if (wanted !== null && (now.Spec.TaskTemplate.ForceUpdate ?? 0) >= wanted) return null
    const why = unfit(normalizeService(now))
    if (why !== null) return why
    await changeService(
      engine,
      id,
      {
        apply: ({ Spec: spec }) => {
          wanted = (spec.TaskTemplate.ForceUpdate ?? 0) + 1
          return { ...spec, TaskTemplate: { ...spec.TaskTemplate, ForceUpdate: wanted } }
        },
      },
      signal,
    )
    return null
  }
}
