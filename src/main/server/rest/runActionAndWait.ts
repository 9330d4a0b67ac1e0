// Runs an action for a REST request and waits for the resulting operation to finish. If the operation does
// not succeed, the request gets an error response.
import { z } from 'zod'
import type { ActionInput } from '#shared/actions/index.ts'
import { AppError, type ErrorCode } from '#shared/errors.ts'
import type { Operation, OperationState } from '#shared/state/operation.ts'
import { waitUntil } from '#core/jobs/waitUntil.ts'
import { connectionQuery, parseQuery, resolveConnection, type RestRequest } from './request.ts'

export { operation as operationResult } from '#shared/state/operation.ts'

const POLL_INTERVAL_MS = 250
/** The default `wait` for most routes that wait for their operation to finish. */
export const LONG_WAIT_SECONDS = 120

/** An operation that did not succeed. */
export class OperationError extends AppError {
  readonly operation: Operation
  /** Included in the error response. */
  readonly data: unknown

  constructor(reason: AppError, operation: Operation, data: unknown) {
    const { code, message, hint, fixes, field, details } = reason
    const { evidence } = operation
    super(code, message, {
      hint,
      fixes,
      details: { ...details, operation: operation.id, ...(evidence !== undefined && { evidence }) },
      ...(field === undefined ? {} : { field }),
    })
    this.operation = operation
    this.data = data
  }
}

/** Returns a copy of the error in which `field` names a different input field. */
export function atField(error: AppError, field: string): AppError {
  const renamed = AppError.fromData({ ...error.toData(), field })
  return error instanceof OperationError ? new OperationError(renamed, error.operation, error.data) : renamed
}

export interface Wait {
  readonly seconds: number
  /** If true, a timeout is an error. If false, a timeout returns the operation with the state `running`. */
  readonly isDeadline: boolean
}

export const waitQuery = z.object({
  wait: z.coerce.number('Enter a number of seconds, from 0 to 3600.').min(0).max(3600).optional(),
})
export const operationQuery = connectionQuery.extend(waitQuery.shape)

/**
 * Reads the `wait` query parameter. If it is 0, the response is sent as soon as Docker has accepted the
 * change.
 */
export function waitFromQuery(request: RestRequest, defaultSeconds = 0): Wait {
  const seconds = parseQuery(waitQuery, request).wait ?? defaultSeconds
  return { seconds, isDeadline: seconds > 0 }
}

/**
 * If the body specifies a positive `wait`, exceeding that time is an error. Exceeding the default time is
 * not.
 */
export const waitFromBody = (wait: number | undefined, defaultSeconds: number): Wait => ({
  seconds: wait ?? defaultSeconds,
  isDeadline: wait !== undefined && wait > 0,
})

/** Runs an action and waits for it to finish. The `wait` query parameter overrides the default `seconds`. */
export async function runAction(request: RestRequest, action: ActionInput, seconds = 0): Promise<Operation> {
  const wait = waitFromQuery(request, seconds)
  const connectionId = await resolveConnection(request)
  const started = await request.client.actions.run({ connectionId, action }, { signal: request.signal })
  return waitForOperation(request, started, wait)
}

/**
 * Waits until the operation finishes or the wait times out. Throws `OperationError` if the operation did not
 * succeed. A timeout throws only if `isDeadline` is set.
 * @param toErrorData builds the `data` of the error response
 */
export async function waitForOperation(
  { client, signal }: Pick<RestRequest, 'client' | 'signal'>,
  started: Operation,
  { seconds, isDeadline }: Wait,
  toErrorData: (operation: Operation) => unknown = (operation) => operation,
): Promise<Operation> {
  const operation = await waitUntil({
    read: (attempt) =>
      attempt === 1 ? started : client.actions.get({ operationId: started.id }, { signal }),
    isDone: ({ state }) => state !== 'running' || seconds === 0,
    intervalMs: POLL_INTERVAL_MS,
    timeoutMs: seconds * 1000,
    signal,
  })
  const { state, error, title, detail, exitCode } = operation
  if (error !== null) throw new OperationError(AppError.fromData(error), operation, toErrorData(operation))
  if (state === 'converged' || (state === 'running' && !isDeadline)) return operation
  const { code, outcome, hint } = errorsByState[state]
  const message = `${title} ${outcome}${detail === '' ? '' : `: ${detail}`}.`
  throw new OperationError(
    new AppError(code, message, {
      ...(hint !== undefined && { hint }),
      ...(exitCode !== undefined && { details: { exitCode } }),
    }),
    operation,
    toErrorData(operation),
  )
}

/** The error for each state other than success. */
const errorsByState: Readonly<
  Record<
    Exclude<OperationState, 'converged'>,
    { readonly code: ErrorCode; readonly outcome: string; readonly hint?: string }
  >
> = {
  running: {
    code: 'timeout',
    outcome: 'did not finish in time and is still running',
    hint: 'Poll GET /api/operations/ID with the ID in details.operation, or use a longer wait.',
  },
  failed: { code: 'operation.failed', outcome: 'failed' },
  paused: { code: 'operation.failed', outcome: 'stopped partway' },
  rolledBack: { code: 'operation.failed', outcome: 'was rolled back' },
  stopped: { code: 'engine.conflict', outcome: 'was stopped manually' },
  superseded: { code: 'engine.conflict', outcome: 'was superseded by another change' },
  detached: { code: 'engine.conflict', outcome: 'has not finished' },
}
