// Restarts services one after the other, so that the scheduler places their tasks anew.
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

/** Nothing is changed before the first step. Errors: `engine.notFound` where none of the services is there. */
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
        ? 'No service was restarted to its end'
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
      // What the user was told is left out stays so, even if it could be restarted by now.
      const leftOut = unfit(service)
      if (leftOut !== null) return { state: 'skipped', detail: leftOut }
      const restart = restartOnce(id)
      try {
        const begun = yield* insist(tools, signal, restart)
        if (begun === null) return { state: 'stopped' }
        if (begun.value !== null) return { state: 'skipped', detail: begun.value }
      } catch (error) {
        if (!(error instanceof AppError) || error.code !== 'engine.notFound') throw error
        return { state: 'skipped', detail: 'Someone removed it meanwhile' }
      }
      const ended = yield* watch(tools, signal, followService(id, false))
      // What was told to the engine goes on there.
      if (ended === null) return { state: 'stopped' }
      if (ended.state === 'converged') {
        onDone()
        return { state: 'done', detail: ended.detail }
      }
      if (ended.state === 'superseded') return { state: 'skipped', detail: ended.detail }
      throw new AppError('engine.failed', `${name} did not restart as asked. ${ended.detail}.`, {
        hint: 'Look at that service first; the others go on as they were.',
      })
    },
  }
}

/**
 * POST /services/{id}/update with ForceUpdate one higher; a second try after a lost answer does not restart it twice.
 * Answers why it is left out as it stands now: minutes may have passed since it was chosen.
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
