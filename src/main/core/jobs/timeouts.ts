// Timeouts for Docker operations.
import { AppError } from '#shared/errors.ts'
import { MINUTE_MS } from '#shared/util/unitSizes.ts'
import { formatRoughDuration } from '#shared/text/times.ts'

/** By default, an operation fails after making no progress for this long. */
export const STALL_TIMEOUT_MS = 10 * MINUTE_MS
/** Extra time allowed for pulling a task's image, because Docker reports no progress during a pull. */
export const PULL_ALLOWANCE_MS = 60 * MINUTE_MS
/** How long to wait for tasks to stop. This is generous, because a service can set a long stop grace period. */
export const TASK_STOP_TIMEOUT_MS = 30 * MINUTE_MS
/** A running job shows no progress, so only its total time is limited. */
export const JOB_TIMEOUT_MS = 24 * 60 * MINUTE_MS
export const CONNECTION_TIMEOUT_MS = 30 * MINUTE_MS
/**
 * How long to keep retrying a request. The limit is high because giving up could leave a temporarily stopped
 * service down.
 */
export const RETRY_TIMEOUT_MS = 24 * 60 * MINUTE_MS

export const stallError = (ms: number, waitingFor: string): AppError =>
  new AppError('timeout', `No progress for ${formatRoughDuration(ms)}: ${waitingFor}.`, {
    hint: 'Swarmdeck stopped waiting, but Docker may still finish. Fix the cause, then check the result.',
  })

export const unreachableError = (ms: number, reason: string, lastState = ''): AppError =>
  new AppError(
    'timeout',
    `The cluster was unreachable for ${formatRoughDuration(ms)}: ${reason.replace(/\.$/, '')}.${lastState === '' ? '' : ` Last known state: ${lastState}.`}`,
    { hint: 'Docker may have finished the change. Restore the connection, then check the result.' },
  )
