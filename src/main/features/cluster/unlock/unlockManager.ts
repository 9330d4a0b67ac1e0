// Unlocks one manager, and verifies that it has rejoined its swarm.
import { AppError } from '#shared/errors.ts'
import { runWithTimeout } from '#shared/util/withTimeout.ts'
import type { Engine } from '#core/docker/engine.ts'
import { retryOnce } from '#core/docker/retryOnce.ts'
import { readMembership, type SwarmMembership } from '#core/docker/membership/swarmMembership.ts'
import type { Host } from '#core/hosts/host.ts'
import { pollAttempts } from '#core/jobs/waitUntil.ts'
import { checkManager } from '#core/state/records/clusterRecord.ts'
import { readInfo } from '#core/docker/api/system.ts'
import { toAppError } from '#core/docker/toAppError.ts'
import { readCertifiedSwarm } from '../keys/findKeySwarm.ts'
import { tryKeys, type UnlockAttempt } from '../keys/sendKey.ts'
import type { UnlockPlan } from './unlockPlan.ts'

export interface ReachedManager {
  readonly host: (signal: AbortSignal) => Promise<Host>
  readonly engine: (signal: AbortSignal) => Promise<Engine>
  /** Null if the manager was not locked. */
  readonly attempt: Readonly<UnlockAttempt> | null
}

/** An unlocked manager without a leader takes 20 s to report its node ID. */
const CONNECT_TIMEOUT_MS = 60_000
/** A locked manager responds immediately. */
const RESPONSE_TIMEOUT_MS = 10_000
const POLL_INTERVAL_MS = 1000
/** A starting manager briefly reports that it is a worker, or that it is not in a swarm. */
const ROLE_SETTLE_MS = 10_000

/** Connects to a manager, and sends it the key if it is locked. Does not wait for a leader. */
export async function sendKeyIfLocked(
  name: string,
  connect: ReachedManager['host'],
  { swarmId, keys, isSavedKey }: UnlockPlan,
  signal: AbortSignal,
): Promise<ReachedManager> {
  const host = await runWithTimeout(signal, CONNECT_TIMEOUT_MS, connect)
  const manager = { host: connect, engine: (each: AbortSignal) => host.engine(each), attempt: null }
  const read = async (deadline: AbortSignal): Promise<SwarmMembership> =>
    readMembership(await host.engine(deadline), deadline)
  const membership = await retryOnce(
    () => runWithTimeout(signal, RESPONSE_TIMEOUT_MS, read, () => null),
    signal,
  )
  if (membership?.state !== 'locked') return manager
  const engine = await host.engine(signal)
  const certifiedSwarm = await readCertifiedSwarm(engine, async () => host, signal)
  if (certifiedSwarm !== null && certifiedSwarm !== swarmId) {
    throw new AppError(
      'engine.conflict',
      `${name} now belongs to a different swarm, so the key was not sent.`,
      {
        hint: 'Remove its old entry from the node list.',
      },
    )
  }
  return { ...manager, attempt: await tryKeys(engine, keys, isSavedKey, signal) }
}

/**
 * Resolves to `manager` once the node sees a leader, and to `worker` if it was demoted while it was down.
 * Throws if the node stays locked, has a damaged state or has left the swarm.
 */
export async function waitForLeader(
  { engine, attempt }: ReachedManager,
  timeoutMs: number,
  signal: AbortSignal,
): Promise<'manager' | 'worker' | 'noLeader'> {
  let lastError: AppError | null = null
  let lastChangeMs = 0
  const check = async (deadline: AbortSignal): Promise<boolean> => {
    checkManager(await readInfo(await engine(deadline), deadline, { about: 'Docker' }))
    return true
  }
  for await (const poll of pollAttempts({ intervalMs: POLL_INTERVAL_MS, signal })) {
    if (poll.elapsedMs() > timeoutMs) break
    try {
      if (await runWithTimeout(signal, RESPONSE_TIMEOUT_MS, check, () => false)) return 'manager'
      lastError = null
    } catch (thrown) {
      signal.throwIfAborted()
      const error = toAppError(thrown, 'Docker')
      if (error.code !== lastError?.code) lastChangeMs = poll.elapsedMs()
      lastError = error
      const hasSettled = poll.elapsedMs() - lastChangeMs > ROLE_SETTLE_MS
      if (hasSettled && error.code === 'swarm.notManager') return 'worker'
      if (error.code === 'swarm.stateDamaged' || (hasSettled && error.code === 'swarm.none')) throw error
      // Before Docker responds to the unlock request, it may not have checked the key yet.
      if (error.code === 'swarm.locked' && attempt?.isSettled === true) {
        throw (
          attempt.error ??
          new AppError('swarm.unlockKeyWrong', 'The unlock key is incorrect. The swarm is still locked.')
        )
      }
    }
  }
  signal.throwIfAborted()
  if (lastError?.code === 'swarm.locked') throw lastError
  return 'noLeader'
}
