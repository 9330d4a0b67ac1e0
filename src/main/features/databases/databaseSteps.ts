// Steps shared by the database actions: update a service and wait for it to converge.
import type { Action } from '../../../shared/actions/index.ts'
import { AppError } from '../../../shared/errors.ts'
import type { Accepted, StepTools } from '../../core/actions/accepted.ts'
import { followService } from '../../core/actions/followService.ts'
import {
  insist,
  takeSteps,
  watch,
  type Closing,
  type Glimpse,
  type Outcome,
  type Step,
} from '../../core/actions/steps.ts'
import { changeService, type SpecChange } from '../services/index.ts'

interface Named {
  readonly id: string
  readonly name: string
}

/** Errors: `engine.failed` if the service's tasks do not start. */
export async function* untilRunning(
  { id, name }: Named,
  tools: StepTools,
  signal: AbortSignal,
): AsyncGenerator<Glimpse, Outcome> {
  const ended = yield* watch(tools, signal, followService(id, false))
  if (ended === null) return { state: 'stopped' }
  if (ended.state === 'converged') return { state: 'done', detail: ended.detail }
  const what = ended.state === 'rolledBack' ? 'was rolled back' : 'did not start'
  throw new AppError('engine.failed', `${name} ${what}. ${ended.detail}.`, {
    hint: `Check the log of this operation or the logs of ${name}.`,
  })
}

/** @param change must be idempotent, because it may be applied twice */
export async function* updating(
  service: Named,
  change: SpecChange,
  tools: StepTools,
  signal: AbortSignal,
): AsyncGenerator<Glimpse, Outcome> {
  const sent = yield* insist(tools, signal, (engine, until) =>
    changeService(engine, service.id, change, until),
  )
  return sent === null ? { state: 'stopped' } : yield* untilRunning(service, tools, signal)
}

export const inSteps = (
  { id, name }: { readonly id: string | null; readonly name: string },
  {
    action,
    undo,
    steps,
    closing,
    leftovers = () => [],
  }: Pick<Accepted, 'undo' | 'leftovers'> & { action: Action; steps: readonly Step[]; closing: Closing },
): Accepted => ({
  target: { kind: 'service', id, name },
  follow: { kind: 'steps', run: (tools, signal) => takeSteps(steps, closing, tools, signal) },
  warnings: [],
  undo,
  action,
  leftovers,
})
