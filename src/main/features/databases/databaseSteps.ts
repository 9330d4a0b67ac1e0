// Steps shared by the database actions: update a service and wait for it to converge.
import type { Action } from '#shared/actions/index.ts'
import { AppError } from '#shared/errors.ts'
import type { AcceptedAction, StepTools } from '#core/actions/acceptedAction.ts'
import { watchServiceUpdate } from '#core/actions/watchServiceUpdate.ts'
import { retryRequest } from '#core/actions/retryRequest.ts'
import {
  runSteps,
  watch,
  type StepsSummary,
  type StepProgress,
  type Outcome,
  type Step,
} from '#core/actions/steps.ts'
import { updateServiceSpec, type SpecChange } from '../services/index.ts'

interface ServiceRef {
  readonly id: string
  readonly name: string
}

/** Throws AppError `engine.failed` if the service's tasks do not start or Docker rolls the update back. */
export async function* waitUntilRunning(
  { id, name }: ServiceRef,
  tools: StepTools,
  signal: AbortSignal,
): AsyncGenerator<StepProgress, Outcome> {
  const result = yield* watch(tools, signal, watchServiceUpdate(id, false))
  if (result === null) return { state: 'stopped' }
  if (result.state === 'converged') return { state: 'done', detail: result.detail }
  const failure = result.state === 'rolledBack' ? 'was rolled back' : 'did not start'
  throw new AppError('engine.failed', `${name} ${failure}. ${result.detail}.`, {
    hint: `Check this operation’s log or the service logs for ${name}.`,
  })
}

/** `change` must be idempotent, because a retried request can apply it twice. */
export async function* updateAndWait(
  service: ServiceRef,
  change: SpecChange,
  tools: StepTools,
  signal: AbortSignal,
): AsyncGenerator<StepProgress, Outcome> {
  const sent = yield* retryRequest(tools, signal, (engine, attemptSignal) =>
    updateServiceSpec(engine, service.id, change, attemptSignal),
  )
  return sent === null ? { state: 'stopped' } : yield* waitUntilRunning(service, tools, signal)
}

export const acceptWithSteps = (
  { id, name }: { readonly id: string | null; readonly name: string },
  {
    action,
    undo,
    steps,
    closing,
    leftovers = () => [],
    warnings = [],
  }: Pick<AcceptedAction, 'undo' | 'leftovers'> & {
    warnings?: readonly string[]
    action: Action
    steps: readonly Step[]
    closing: StepsSummary
  },
): AcceptedAction => ({
  target: { kind: 'service', id, name },
  follow: { kind: 'steps', run: (tools, signal) => runSteps(steps, closing, tools, signal) },
  warnings,
  undo,
  action,
  leftovers,
})
