// REST: what became of a change, so that a script knows without reading further. Only one that ended as asked is a success.
import { z } from 'zod'
import type { ActionInput } from '../../../shared/actions/index.ts'
import { AppError, type ErrorCode } from '../../../shared/errors.ts'
import type { Operation, OperationState } from '../../../shared/model/operation.ts'
import { checked, chosenConnection, type RestRequest } from './route.ts'
import { pause } from '../../../shared/util/pause.ts'

const everyMs = 250

/** A change that did not end as asked. */
export class NotDone extends AppError {
  readonly operation: Operation
  /** What the answer would have held. */
  readonly data: unknown

  constructor(reason: AppError, operation: Operation, data: unknown) {
    const { code, message, hint, field, details } = reason
    super(code, message, {
      hint,
      details: { ...details, operation: operation.id },
      ...(field === undefined ? {} : { field }),
    })
    this.operation = operation
    this.data = data
  }
}

/** The same at the field that the script wrote. */
export function atField(error: AppError, field: string): AppError {
  const there = AppError.fromData({ ...error.toData(), field })
  return error instanceof NotDone ? new NotDone(there, error.operation, error.data) : there
}

export interface Patience {
  readonly seconds: number
  /** Whether it is an error to take longer; else the answer says `running`. */
  readonly isDeadline: boolean
}

const wish = z.object({ wait: z.coerce.number('Give a number of seconds.').min(0).max(3600).optional() })

/** `?wait=SECONDS`, else `seconds`; 0: the answer comes once the engine has accepted the change. */
export function patienceOf({ query }: Pick<RestRequest, 'query'>, seconds = 0): Patience {
  const given = checked(wish, { wait: query.get('wait') ?? undefined }).wait ?? seconds
  return { seconds: given, isDeadline: given > 0 }
}

/** The `wait` of a body. What a script has not asked for is no deadline. */
export const patienceIn = (wait: number | undefined, usual: number): Patience => ({
  seconds: wait ?? usual,
  isDeadline: wait !== undefined && wait > 0,
})

/** Does it, and waits for its end. Errors: those of the action; why it did not end as asked. */
export async function ended(request: RestRequest, action: ActionInput, seconds = 120): Promise<Operation> {
  const patience = patienceOf(request, seconds)
  const connectionId = await chosenConnection(request)
  const begun = await request.client.actions.run({ connectionId, action }, { signal: request.signal })
  return outcomeOf(request, begun, patience)
}

/**
 * The operation as it ended, or as it stands after so long. Errors: why it did not end as asked, with `shown` beside.
 * @param shown what the answer holds of it
 */
export async function outcomeOf(
  { client, signal }: Pick<RestRequest, 'client' | 'signal'>,
  begun: Operation,
  { seconds, isDeadline }: Patience,
  shown: (operation: Operation) => unknown = (operation) => operation,
): Promise<Operation> {
  const deadline = Date.now() + seconds * 1000
  let operation = begun
  while (operation.state === 'running' && Date.now() < deadline) {
    await pause(everyMs, signal)
    signal.throwIfAborted()
    operation = await client.actions.get({ operationId: begun.id }, { signal })
  }
  const { state, error, title, detail, exitCode } = operation
  if (error !== null) throw new NotDone(AppError.fromData(error), operation, shown(operation))
  if (state === 'converged' || (state === 'running' && !isDeadline)) return operation
  const { code, became } = ends[state]
  const message = `${title} ${became}${detail === '' ? '' : `: ${detail}`}.`
  throw new NotDone(
    new AppError(code, message, exitCode === undefined ? {} : { details: { exitCode } }),
    operation,
    shown(operation),
  )
}

/** Any end but the one that was asked for. */
const ends: Readonly<
  Record<Exclude<OperationState, 'converged'>, { readonly code: ErrorCode; readonly became: string }>
> = {
  running: { code: 'timeout', became: 'goes on, but has not ended in time' },
  failed: { code: 'operation.failed', became: 'failed' },
  paused: { code: 'operation.failed', became: 'stopped half-way' },
  rolledBack: { code: 'operation.failed', became: 'was rolled back' },
  stopped: { code: 'engine.conflict', became: 'was stopped by hand' },
  superseded: { code: 'engine.conflict', became: 'was overtaken by another change' },
  detached: { code: 'engine.conflict', became: 'has not ended' },
}
