// Managers do not respond during a leader election. These helpers detect that and wait for it.
import { AppError } from '../../../shared/errors.ts'
import { retry } from '../jobs/waitUntil.ts'

/** After a manager joins, the others can stall for 90 seconds (Engine 20.10 on a busy host). */
const patienceMs = 120_000
const lookEveryMs = 500

/** Whether Docker timed out waiting for the managers (20 s). The request may still have been applied. */
export const gaveUp = (error: unknown): boolean =>
  error instanceof Error &&
  (/deadline ?exceeded/i.test(error.message) ||
    // The form that `swarmError` produces. Other codes mean that a different host did not respond.
    (error instanceof AppError && error.code === 'timeout' && gaveUp(error.cause)))

/** Whether the managers report that they have no leader, or time out. */
export const isLeaderless = (error: unknown): boolean =>
  gaveUp(error) || (error instanceof AppError && error.code === 'swarm.noQuorum')

/** One more attempt without a timeout follows these. */
const attemptsMs = [2_500, 2_500, 3_000, 4_000]

/**
 * Repeats a request that gets no response. A request that was forwarded to a dead leader takes 20 s to fail,
 * although a new leader may be elected after 10 s.
 * @param request must be read-only and must honor its signal
 */
export async function askedAnew<T>(
  ask: (signal: AbortSignal) => Promise<T>,
  signal: AbortSignal,
): Promise<T> {
  for (const ms of attemptsMs) {
    const limit = AbortSignal.timeout(ms)
    try {
      return await ask(AbortSignal.any([signal, limit]))
    } catch (error) {
      if (signal.aborted || !limit.aborted) throw error
    }
  }
  return ask(signal)
}

/**
 * Retries while Docker times out waiting for the managers. Fails immediately if the quorum is lost.
 * @param request must be read-only
 * @param timeoutMs after this long, Docker's error is thrown
 */
export async function patiently<T>(
  ask: () => Promise<T>,
  signal: AbortSignal,
  withinMs = patienceMs,
): Promise<T> {
  return retry(ask, { isRetryable: gaveUp, intervalMs: lookEveryMs, timeoutMs: withinMs, signal })
}
