// Retries a Docker request while the cluster is unreachable. The action's step shows “Waiting for the cluster”.
import { AppError } from '#shared/errors.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import type { Engine } from '../docker/engine.ts'
import { isBrieflyTransient, isTransientError } from '../jobs/retryPolicy.ts'
import { RETRY_TIMEOUT_MS, unreachableError } from '../jobs/timeouts.ts'
import { pollAttempts } from '../jobs/waitUntil.ts'
import type { StepTools } from './acceptedAction.ts'
import type { StepProgress } from './steps.ts'

const RETRY_DELAY_MS = 1000
const REQUEST_TIMEOUT_MS = 30_000
/**
 * How long to retry while Docker returns server errors. After a power loss, managers need two to three
 * minutes to elect a leader.
 */
const SERVER_ERROR_TIMEOUT_MS = 5 * 60_000

/**
 * Sends a request to Docker, and retries while the connection or the swarm is down. Server errors are retried
 * for up to five minutes. Throws AppError `timeout` if the cluster stays unreachable for
 * `timeoutMs`.
 *
 * A request that was already sent runs to completion even if `signal` aborts. Canceling the request would
 * leave the caller unsure whether Docker applied it.
 * @param request must be idempotent, because it is sent again if its response is lost
 * @returns null if the user stopped the operation before the request succeeded
 */
export async function* retryRequest<T>(
  tools: StepTools,
  signal: AbortSignal,
  request: (engine: Engine, signal: AbortSignal) => Promise<T>,
  timeoutMs = RETRY_TIMEOUT_MS,
): AsyncGenerator<StepProgress, { readonly value: T } | null> {
  let isOutageLogged = false
  let failingSince: number | null = null
  for await (const attempt of pollAttempts({ intervalMs: RETRY_DELAY_MS, signal })) {
    const limit = new AbortController()
    const timer = setTimeout(() => limit.abort(), REQUEST_TIMEOUT_MS)
    try {
      const engine = await tools.engine(signal)
      return { value: await request(engine, limit.signal) }
    } catch (error) {
      const hasTimedOut = limit.signal.aborted
      const isStop = signal.aborted && error instanceof AppError && error.code === 'cancelled'
      if (!isTransientError(error) && !isStop && !hasTimedOut) throw error
      if (signal.aborted) return null
      const isFailing = error instanceof AppError && isBrieflyTransient(error)
      if (isFailing) failingSince ??= Date.now()
      else if (!hasTimedOut) failingSince = null
      if (isFailing && Date.now() - (failingSince ?? 0) > SERVER_ERROR_TIMEOUT_MS)
        throw persistentFailureError(error)
      const reason = hasTimedOut ? 'it is not responding' : errorMessage(error)
      if (attempt.elapsedMs() >= timeoutMs) throw unreachableError(timeoutMs, reason)
      const detail = `Waiting for the cluster: ${reason.replace(/\.$/, '')}`
      yield isOutageLogged ? { detail, isUnreachable: true } : { detail, isUnreachable: true, log: [detail] }
      isOutageLogged = true
    } finally {
      clearTimeout(timer)
    }
  }
  return null
}

const persistentFailureError = (error: AppError): AppError =>
  new AppError(
    error.code,
    `${error.message} Docker has been returning this error for ${Math.round(SERVER_ERROR_TIMEOUT_MS / 60_000)} minutes.`,
    { hint: error.hint, cause: error, ...(error.details === undefined ? {} : { details: error.details }) },
  )
