import { AppError } from '#shared/errors.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { pause } from '#shared/util/pause.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { StepProgress } from '#core/actions/steps.ts'
import { pollAttempts } from '#core/jobs/waitUntil.ts'
import { isFailedLogin, isRebootError } from '#core/jobs/retryPolicy.ts'

export type Work<Result = void> = AsyncGenerator<StepProgress, Result>

const POLL_INTERVAL_MS = 1000
const ATTEMPT_TIMEOUT_MS = 60_000
/**
 * A booting server can reject valid credentials, for example until it reaches its directory service. fail2ban
 * blocks a client after five failures by default.
 */
const MAX_REJECTED_LOGINS = 3
const LOGIN_RETRY_DELAY_MS = 60_000

/**
 * Calls `check` every second and yields its status as progress. Polling continues if the connection is lost.
 * Throws AppError `timeout` after `timeoutMs`, or the signal's reason if it aborts.
 * @param check returns a status message to keep waiting, or null to finish
 */
export async function* poll(
  subject: string,
  timeoutMs: number,
  signal: AbortSignal,
  check: (signal: AbortSignal) => Promise<string | null>,
): Work {
  let rejectedLogins = 0
  for await (const attempt of pollAttempts({ intervalMs: POLL_INTERVAL_MS, signal })) {
    const attemptSignal = withTimeout(signal, ATTEMPT_TIMEOUT_MS)
    const status = await check(attemptSignal).catch(async (error: unknown) => {
      if (attemptSignal.aborted) return 'no response'
      if (!isRebootError(error)) {
        rejectedLogins += 1
        if (!(error instanceof AppError && isFailedLogin(error)) || rejectedLogins === MAX_REJECTED_LOGINS)
          throw error
        await pause(LOGIN_RETRY_DELAY_MS, signal)
      }
      return errorMessage(error).replace(/\.$/, '')
    })
    if (status === null) return
    if (attempt.elapsedMs() >= timeoutMs) {
      throw new AppError(
        'timeout',
        `Timed out after ${timeoutMs / 60_000} minutes while waiting for ${subject}: ${status}.`,
        {
          hint: 'Fix the cause, then run the update again to continue.',
        },
      )
    }
    yield { detail: `Waiting for ${subject}: ${status}` }
  }
  throw signal.reason
}
