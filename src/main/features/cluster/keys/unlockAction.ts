// Unlocks the connected manager. Docker responds to the unlock request only once the swarm has a leader.
// That may require unlocking other managers first. Swarmdeck therefore polls the node's state while the
// request is pending.
import { AppError } from '../../../../shared/errors.ts'
import type { ActionOf } from '../../../../shared/actions/index.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import { readMembership, type SwarmMembership } from '../../../core/docker/swarmMembership.ts'
import { lacksOverlays, overlaysHint } from '../../../core/state/overlayCheck.ts'
import { checkManager } from '../../../core/state/records/clusterRecord.ts'
import { toSwarmError } from '../../../core/docker/swarmError.ts'
import type { AcceptedAction, StepStatus, StepTools } from '../../../core/actions/acceptedAction.ts'
import { getDockerMessage } from '../../../core/docker/toAppError.ts'
import { assertNotRedacted } from '../../../core/docker/redactSecrets.ts'
import { readInfo, unlockManager } from '../../../core/docker/api/system.ts'
import { pause } from '../../../../shared/util/pause.ts'
import { withTimeout } from '../../../../shared/util/withTimeout.ts'
import type { ClusterTools } from '../clusterTools.ts'
import { pollAttempts } from '../../../core/jobs/waitUntil.ts'
import { retryOnce } from '../../../core/docker/retryOnce.ts'

export type UnlockAction = ActionOf<'swarm.unlock'>

const POLL_INTERVAL_MS = 300
const POLL_TIMEOUT_MS = 3000
const LEADER_TIMEOUT_MS = 30_000
/** This is only a fallback, because Docker itself ends an unlock request after 20 seconds. */
const UNLOCK_TIMEOUT_MS = 60_000

/**
 * Throws AppError `swarm.unlockKeyWrong` if the key is wrong, `engine.conflict` if the node is
 * not locked, and `input.invalid` if no key was given or saved.
 */
export async function runUnlock(
  engine: Engine,
  action: UnlockAction,
  { connection, unlockKeys }: Pick<ClusterTools, 'connection' | 'unlockKeys'>,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  // Retry once, because a connection opened before Docker restarted fails on first use.
  const membership = await retryOnce(() => readMembership(engine, signal), signal)
  if (membership.state !== 'locked') throw notLockedError(membership)
  const swarmId = unlockKeys.lastSwarm(connection.id)
  const saved = swarmId === null ? [] : unlockKeys.all(swarmId)
  const [key, ...others] = action.key === undefined ? saved : [action.key]
  if (key === undefined) {
    throw new AppError('input.invalid', 'No unlock key is saved for this swarm.', {
      field: 'key',
      hint: 'Enter the key from the output of “docker swarm unlock-key”.',
    })
  }
  assertNotRedacted(key, 'key')
  const attempt = await tryKeys(engine, [key, ...others], action.key === undefined, signal)
  return {
    target: { kind: 'cluster', id: swarmId, name: connection.name },
    follow: { kind: 'steps', run: (tools, stopSignal) => waitForLeader(tools, attempt, stopSignal) },
    warnings: [],
    undo: null,
    action,
  }
}

export const notLockedError = ({ name, state }: SwarmMembership): AppError =>
  state === 'inactive'
    ? new AppError('swarm.none', `${name} is not part of a swarm.`)
    : new AppError('engine.conflict', `${name} is not locked.`, { hint: 'There is nothing to unlock.' })

/** Timeout for Docker to finish processing the previous unlock attempt. */
const BUSY_TIMEOUT_MS = 20_000
const RETRY_DELAY_MS = 1000
/**
 * How long to wait after a wrong key. Docker 20.10 aborts an unlock request that arrives right after a wrong
 * key, even if the new key is correct.
 */
const WRONG_KEY_DELAY_MS = 5000

/** Tracks Docker's response, which may arrive long after the key was accepted. */
interface UnlockAttempt {
  isSettled: boolean
  error: AppError | null
}

/**
 * Tries each key in order, because a manager that was down during a key rotation still needs an older key.
 */
async function tryKeys(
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

/** Succeeds even if no leader is elected in time, because the unlock itself worked. */
async function* waitForLeader(
  tools: Pick<StepTools, 'engine'>,
  attempt: Readonly<UnlockAttempt>,
  signal: AbortSignal,
): AsyncGenerator<StepStatus> {
  const startedAt = Date.now()
  const steps = (leaderStepState: 'running' | 'done' | 'skipped', detail: string): StepStatus['steps'] => [
    { title: 'Unlock this manager', state: 'done', detail: 'Key accepted' },
    { title: 'Wait for a leader', state: leaderStepState, detail },
  ]
  const waitingDetail = 'Unlocked; waiting for the swarm to elect a leader'
  yield {
    state: 'running',
    progress: null,
    detail: waitingDetail,
    log: ['Unlocked'],
    steps: steps('running', ''),
  }
  const leaderDetail = 'Unlocked; the swarm has a leader'
  let hasLeader = false
  for await (const poll of pollAttempts({ intervalMs: POLL_INTERVAL_MS, signal, startedAt })) {
    if (poll.elapsedMs() > LEADER_TIMEOUT_MS) break
    try {
      const engine = await tools.engine(signal)
      checkManager(await readInfo(engine, signal, { about: 'Docker' }))
      hasLeader = true
      yield {
        state: 'running',
        progress: null,
        detail: leaderDetail,
        log: [leaderDetail],
        steps: steps('done', ''),
      }
      const areOverlaysBroken = await lacksOverlays(engine, signal)
      const detail = areOverlaysBroken
        ? `${leaderDetail}, but this node cannot create overlay networks. ${overlaysHint}`
        : leaderDetail
      yield {
        state: 'converged',
        progress: null,
        detail,
        log: areOverlaysBroken ? [detail] : [],
        steps: [
          ...steps('done', ''),
          ...(areOverlaysBroken
            ? [{ title: 'Check overlay networking', state: 'skipped', detail: overlaysHint } as const]
            : []),
        ],
      }
      return
    } catch (error) {
      if (signal.aborted) break
      // If the node is still locked after Docker has responded to the unlock request, the key was wrong.
      // Before the response, Docker may not have checked the key yet.
      if (attempt.isSettled && error instanceof AppError && error.code === 'swarm.locked') {
        throw (
          attempt.error ??
          new AppError('swarm.unlockKeyWrong', 'The unlock key is incorrect. The swarm is still locked.')
        )
      }
      const reason = error instanceof AppError ? error.message : ''
      yield {
        state: 'running',
        progress: null,
        detail: waitingDetail,
        log: [],
        steps: steps('running', reason),
      }
    }
  }
  if (hasLeader) {
    yield { state: 'converged', progress: null, detail: leaderDetail, log: [], steps: steps('done', '') }
    return
  }
  const detail = 'Unlocked, but the swarm has no leader yet; unlock or start the other managers'
  yield { state: 'converged', progress: null, detail, log: [detail], steps: steps('skipped', detail) }
}
