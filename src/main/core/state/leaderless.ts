// Managers that are choosing a leader answer nobody for a while: how that is told from other trouble, and waited for.
import { AppError } from '../../../shared/errors.ts'
import { retry } from '../jobs/waitUntil.ts'

/**
 * After a manager has come in, the others may decide nothing for a minute and a half (Engine 20.10 on a busy machine);
 * milliseconds.
 */
const patienceMs = 120_000
const lookEveryMs = 500

/** Whether an engine gave up on its managers, after 20 s; what was asked for may have been done all the same. */
export const gaveUp = (error: unknown): boolean =>
  error instanceof Error &&
  (/deadline ?exceeded/i.test(error.message) ||
    // As `swarmError` words it. Under other codes it is another machine that did not answer.
    (error instanceof AppError && error.code === 'timeout' && gaveUp(error.cause)))

/** Whether the managers have no leader at the moment: they say so, or give up. */
export const isLeaderless = (error: unknown): boolean =>
  gaveUp(error) || (error instanceof AppError && error.code === 'swarm.noQuorum')

/** How long each of the first questions waits; the last one waits for as long as it takes. Milliseconds. */
const attemptsMs = [2_500, 2_500, 3_000, 4_000]

/**
 * Asks anew where no answer comes. A question that a manager passed on to a leader that died is answered after 20 s, though
 * the managers may have another leader after 10 s. @param ask must change nothing, and end with its signal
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
 * Asks again while the engine gives up on its managers; at once where it says that too few of them answer.
 * @param ask must change nothing · @param withinMs from then on the engine's answer is the caller's
 */
export async function patiently<T>(
  ask: () => Promise<T>,
  signal: AbortSignal,
  withinMs = patienceMs,
): Promise<T> {
  return retry(ask, { isRetryable: gaveUp, intervalMs: lookEveryMs, timeoutMs: withinMs, signal })
}
