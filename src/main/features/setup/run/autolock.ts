// Turns autolock on. This step comes last because autolock makes a failed step harder to recover from: a
// locked manager can neither rejoin automatically nor force a new cluster (moby/moby#36852).
// The user has not seen the unlock key yet, so the key is stored encrypted until the setup is deleted or
// undone.
import { AppError } from '#shared/errors.ts'
import type { Engine } from '#core/docker/engine.ts'
import {
  changeSwarm,
  isAutolocked,
  isActiveManager,
  readSwarm,
  readUnlockKey,
  waitForMembership,
} from '../../cluster/index.ts'
import type { SwarmMembership } from '#core/docker/membership/swarmMembership.ts'
import { retryIfStalled, isLeaderless } from '#core/state/leaderElection.ts'
import type { MachineSpec } from '../setupDocument.ts'
import { identifyLockedSwarm } from './identifyLockedSwarm.ts'
import { selectManager, managerEngines } from './selectManager.ts'
import { assertUnlocked } from './swarmOwnership.ts'
import type { RunContext, StepHandler } from './stepHandler.ts'
import { abortAfter, runWithTimeout } from '#shared/util/withTimeout.ts'

const REQUEST_TIMEOUT_MS = 30_000
/** Timeout for a manager to find the leader after it is unlocked. */
const REJOIN_TIMEOUT_MS = 25_000

/** Turns autolock on (POST /swarm/update) and stores the key (GET /swarm/unlockkey). */
export const lock: StepHandler = {
  timeoutMs: 200_000,
  cancelable: false,
  run: async (context) => {
    const { tools, signal } = context
    const engine = await selectManager(context)
    if (!isAutolocked(await readSwarm(engine, signal))) await setAutolock(engine, true, signal)
    const key = await readUnlockKey(engine, signal)
    if (key === '') {
      throw new AppError('engine.failed', 'Autolock is on, but Docker did not return the unlock key.', {
        hint: 'Do not restart any manager until you have the key. Try again, or run docker swarm unlock-key on a manager.',
      })
    }
    await tools.unlockKeys.save(key)
    return 'Autolock is on'
  },
}

const setAutolock = (engine: Engine, isOn: boolean, signal: AbortSignal): Promise<unknown> =>
  changeSwarm(
    engine,
    ({ Spec }) => ({ ...Spec, EncryptionConfig: { ...Spec.EncryptionConfig, AutoLockManagers: isOn } }),
    {},
    signal,
  )

/**
 * Turns autolock off while `work` runs, because unlocking a restarted manager can break its overlay networks.
 * Turning it back on changes the unlock key, so a swarm that is already in use keeps autolock on.
 */
export async function withoutAutolock<T>(context: RunContext, work: () => Promise<T>): Promise<T> {
  const { signal, spec, mayStopTasks } = context
  if (spec.kind !== 'new' || !mayStopTasks) return work()
  const engine = await selectManager(context)
  if ((await readUnlockKey(engine, signal)) === '') return work()
  context.report('Temporarily turning autolock off')
  await setAutolock(engine, false, signal)
  try {
    return await work()
  } finally {
    const deadline = abortAfter(REQUEST_TIMEOUT_MS)
    try {
      await setAutolock(await selectManager({ ...context, signal: deadline }), true, deadline)
    } catch {
      // Report this failure instead of throwing. A new exception would hide any error from `work`.
      context.report('Autolock is still off. Turn it on with docker swarm update --autolock=true')
    }
  }
}

/**
 * Reads the key from any unlocked manager. Returns an empty string if autolock is off or no manager provides
 * the key. Throws AppError `swarm.noQuorum` or a similar error during a leader election.
 */
async function findUnlockKey({ tools, spec, signal }: RunContext): Promise<string> {
  try {
    return await runWithTimeout(signal, REQUEST_TIMEOUT_MS, (deadline) =>
      Promise.any(
        managerEngines({ tools, spec, signal: deadline }).map(async (engine) => {
          const manager = await engine
          return retryIfStalled((each) => readUnlockKey(manager, each), deadline)
        }),
      ),
    )
  } catch (error) {
    const leaderless: unknown = error instanceof AggregateError ? error.errors.find(isLeaderless) : undefined
    if (signal.aborted || leaderless !== undefined) throw leaderless ?? error
    return ''
  }
}

/**
 * Waits until a server is active in the swarm again, and unlocks it if needed. Throws on timeout, or if the
 * unlock key is missing or wrong.
 */
export async function waitForRejoin(
  context: RunContext,
  { id, name, role }: MachineSpec,
  { key, timeoutMs }: { readonly key: string; readonly timeoutMs: number },
): Promise<SwarmMembership> {
  const hasRejoined = (membership: SwarmMembership): boolean =>
    role === 'manager' ? isActiveManager(membership) : membership.state === 'active'
  const engine = (signal: AbortSignal): Promise<Engine> => context.tools.host(id).engine(signal)
  const waiting = waitForMembership(hasRejoined, { engine, name, key, signal: context.signal, timeoutMs })
  for (;;) {
    const next = await waiting.next()
    if (next.done === true) return next.value
    context.report(next.value.detail)
  }
}

/**
 * Unlocks a server that an earlier setup run added and that is now locked.
 * Throws AppError `swarm.locked` if the server is in another swarm or the key is unavailable.
 * Throws AppError `swarm.unlockKeyWrong` if Docker rejects the key.
 */
export async function unlockMachine(
  context: RunContext,
  machine: MachineSpec,
  membership: SwarmMembership,
): Promise<SwarmMembership> {
  const { name } = machine
  if (!context.wasStarted(machine.id) || (await identifyLockedSwarm(context, machine)) === 'foreign')
    assertUnlocked(name, membership)
  const key = await findUnlockKey(context)
  if (key === '') {
    throw new AppError(
      'swarm.locked',
      `${name} was locked when Docker restarted, and no other manager can provide the unlock key.`,
      {
        hint: 'Bring the other managers back online or run docker swarm unlock on the server, then try again. Or undo the setup.',
      },
    )
  }
  try {
    return await waitForRejoin(context, machine, { key, timeoutMs: REJOIN_TIMEOUT_MS })
  } catch (error) {
    if (!(error instanceof AppError) || error.code !== 'swarm.unlockKeyWrong') throw error
    throw new AppError(
      error.code,
      `${name} is locked and rejected this swarm's unlock key. Either the key was rotated or the server is in another swarm.`,
      { hint: 'Run docker swarm unlock on the server, then try again.', cause: error },
    )
  }
}
