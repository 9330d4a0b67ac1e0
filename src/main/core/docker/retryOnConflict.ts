// Docker rejects an update if the object's version has changed since it was read. Nothing is applied in that
// case, so it is safe to read the object again and repeat the update.
import { AppError } from '#shared/errors.ts'
import { getDockerMessage } from './toAppError.ts'
import { retry } from '../jobs/waitUntil.ts'

export const MAX_UPDATE_ATTEMPTS = 6

/** Returns true if Swarm rejected an update because the object changed after it was read. */
export const isOutOfSequence = (error: unknown): boolean => /out of sequence/i.test(getDockerMessage(error))

/**
 * Throws AppError `engine.conflict` with the message from `describeConflict` if every attempt conflicts.
 * @param update must read the current version each time
 */
export const retryOnConflict = <T>(
  update: () => Promise<T>,
  signal: AbortSignal,
  describeConflict: () => string,
): Promise<T> =>
  retry(update, {
    isRetryable: isOutOfSequence,
    intervalMs: (attempt) => 20 * attempt * (1 + Math.random()),
    maxAttempts: MAX_UPDATE_ATTEMPTS,
    signal,
  }).catch((cause: unknown) => {
    throw isOutOfSequence(cause) ? new AppError('engine.conflict', describeConflict(), { cause }) : cause
  })
