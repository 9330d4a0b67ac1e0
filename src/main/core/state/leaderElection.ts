// Managers do not respond during a leader election. These helpers detect that and wait for it.
import { AppError } from '#shared/errors.ts'
import { retry } from '../jobs/waitUntil.ts'
import { runWithTimeout } from '#shared/util/withTimeout.ts'

/** This is long because managers can stall for 90 s after a new manager joins (Docker 20.10, busy host). */
const ELECTION_TIMEOUT_MS = 120_000
const RETRY_INTERVAL_MS = 500

/** Whether Docker timed out waiting for the managers (20 s). The request may still have been applied. */
export const isManagerTimeout = (error: unknown): boolean =>
  error instanceof Error &&
  (/rpc error: code = DeadlineExceeded|context deadline exceeded/.test(error.message) ||
    // `toSwarmError` puts Docker's deadline error in `cause`. Check the code too, because a failed swarm join
    // can wrap the same error.
    (error instanceof AppError && error.code === 'timeout' && isManagerTimeout(error.cause)))

/** Whether the error means that the swarm has no leader or that a request to the managers timed out. */
export const isLeaderless = (error: unknown): boolean =>
  isManagerTimeout(error) || (error instanceof AppError && error.code === 'swarm.noQuorum')

/** The timeouts of the first four attempts. The fifth and last attempt has no timeout. */
const ATTEMPT_TIMEOUTS_MS = [2_500, 2_500, 3_000, 4_000]

/**
 * Retries a request that gets no response. If a manager forwards a request to a dead leader, the request takes
 * 20 s to fail. Retrying is faster, because a new leader may be elected after 10 s.
 * @param request must be read-only and must honor its signal
 */
export function retryIfStalled<T>(
  request: (signal: AbortSignal) => Promise<T>,
  signal: AbortSignal,
): Promise<T> {
  const attempt = ([ms, ...rest]: readonly number[]): Promise<T> =>
    ms === undefined ? request(signal) : runWithTimeout(signal, ms, request, () => attempt(rest))
  return attempt(ATTEMPT_TIMEOUTS_MS)
}

/**
 * Retries while Docker times out waiting for the managers. Fails immediately if the quorum is lost.
 * @param request must be idempotent
 * @param timeoutMs time limit for retries, after which Docker's error is thrown
 */
export async function retryDuringElection<T>(
  request: () => Promise<T>,
  signal: AbortSignal,
  timeoutMs = ELECTION_TIMEOUT_MS,
): Promise<T> {
  return retry(request, { isRetryable: isManagerTimeout, intervalMs: RETRY_INTERVAL_MS, timeoutMs, signal })
}
