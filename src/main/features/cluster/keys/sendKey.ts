// Sends an unlock key to a manager. Docker responds to the request only once the swarm has a leader, which
// may require unlocking other managers first. Swarmdeck therefore polls the node's state while the request is
// pending.
import { AppError } from '#shared/errors.ts'
import type { Engine } from '#core/docker/engine.ts'
import { readMembership } from '#core/docker/membership/swarmMembership.ts'
import { toSwarmError } from '#core/docker/swarmError.ts'
import { getDockerMessage } from '#core/docker/toAppError.ts'
import { unlockManager } from '#core/docker/api/system.ts'
import { pause } from '#shared/util/pause.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'

const POLL_INTERVAL_MS = 300
const POLL_TIMEOUT_MS = 3000
/** This is only a fallback, because Docker itself ends an unlock request after 20 seconds. */
const UNLOCK_TIMEOUT_MS = 60_000
/** Timeout for Docker to finish processing the previous unlock attempt. */
const BUSY_TIMEOUT_MS = 20_000
const RETRY_DELAY_MS = 1000
/**
 * How long to wait after a wrong key. Docker 20.10 aborts an unlock request that arrives right after a wrong
 * key, even if the new key is correct.
 */
const WRONG_KEY_DELAY_MS = 5000

/** Tracks Docker's response, which may arrive long after the key was accepted. */
export interface UnlockAttempt {
  isSettled: boolean
  error: AppError | null
}

/**
 * Tries each key in order, because a manager that was down during a key rotation still needs an older key.
 */
export async function tryKeys(
  engine: Engine,
  [key, next, ...others]: readonly [string, ...string[]],
  saved: boolean,
  signal: AbortSignal,
): Promise<UnlockAttempt> {
  try {
    return await sendKey(engine, key, saved, signal)
  } catch (error) {
    const isWrong = error instanceof AppError && error.code === 'swarm.unlockKeyWrong'
    if (!isWrong || next === undefined) throw error
    return tryKeys(engine, [next, ...others], saved, signal)
  }
}

/** Resolves once Docker accepts the key, even if there is no leader yet. */
export async function sendKey(
  engine: Engine,
  key: string,
  saved: boolean,
  signal: AbortSignal,
): Promise<UnlockAttempt> {
  const deadline = Date.now() + BUSY_TIMEOUT_MS
  for (;;) {
    try {
      return await requestUnlock(engine, key, saved, signal)
    } catch (error) {
      if (error instanceof AppError && error.code === 'swarm.unlockKeyWrong')
        await pause(WRONG_KEY_DELAY_MS, signal)
      // Retry if Docker is busy. It may still be processing an earlier wrong key, so this error says nothing
      // about the current key.
      if (!isBusy(error) || Date.now() > deadline || signal.aborted) throw error
      await pause(RETRY_DELAY_MS, signal)
      if ((await readLockState(engine, signal)) === 'open') return { isSettled: true, error: null }
    }
  }
}

/**
 * True if the connection dropped, or if Docker's swarm component was stopping or starting. An unlock request
 * is retried only after these errors.
 */
const isBusy = (error: unknown): boolean =>
  error instanceof AppError &&
  (error.code === 'link.lost' || /swarm component could not be started/i.test(getDockerMessage(error.cause)))

/**
 * Sends the unlock request, and may return before Docker responds. The request then stays open, because a
 * busy daemon may not have read it yet.
 */
async function requestUnlock(
  engine: Engine,
  key: string,
  saved: boolean,
  signal: AbortSignal,
): Promise<UnlockAttempt> {
  const controller = new AbortController()
  const abortRequest = (): void => controller.abort(signal.reason)
  const polling = new AbortController()
  const attempt: UnlockAttempt = { isSettled: false, error: null }
  signal.addEventListener('abort', abortRequest)
  const unlockRequest = unlockManager(engine, key, withTimeout(controller.signal, UNLOCK_TIMEOUT_MS))
    .catch((error: unknown) => {
      attempt.error = toUnlockError(error, saved)
      throw attempt.error
    })
    .finally(() => {
      attempt.isSettled = true
    })
  try {
    await Promise.race([unlockRequest, waitUntilUnlocked(engine, AbortSignal.any([signal, polling.signal]))])
    return attempt
  } finally {
    polling.abort()
    signal.removeEventListener('abort', abortRequest)
    unlockRequest.catch(() => {})
  }
}

/**
 * Waits until two consecutive polls show the node as unlocked. One poll is not enough, because Docker
 * briefly appears unlocked while it tries a wrong key.
 */
async function waitUntilUnlocked(engine: Engine, signal: AbortSignal): Promise<void> {
  for (let unlockedReadings = 0; unlockedReadings < 2 && !signal.aborted;) {
    await pause(POLL_INTERVAL_MS, signal)
    unlockedReadings = (await readLockState(engine, signal)) === 'locked' ? 0 : unlockedReadings + 1
  }
}

/**
 * Returns `silent` if Docker does not respond. This usually means that the node is unlocked and is looking
 * for a leader.
 */
async function readLockState(engine: Engine, signal: AbortSignal): Promise<'locked' | 'open' | 'silent'> {
  const limit = withTimeout(signal, POLL_TIMEOUT_MS)
  try {
    const { state } = await readMembership(engine, limit)
    return state === 'locked' ? 'locked' : 'open'
  } catch (error) {
    const isBroken = error instanceof AppError && error.code === 'link.lost'
    if ((limit.aborted || isBroken) && !signal.aborted) return 'silent'
    throw error
  }
}

function toUnlockError(error: unknown, saved: boolean): AppError {
  const message = getDockerMessage(error)
  if (/invalid key/i.test(message)) {
    return new AppError(
      'swarm.unlockKeyWrong',
      saved ? 'The saved unlock key is incorrect or out of date.' : 'The unlock key is incorrect.',
      { field: 'key' },
    )
  }
  if (/is not locked/i.test(message)) return new AppError('engine.conflict', 'The swarm is not locked.')
  return toSwarmError(error, 'the swarm')
}
