// Autolock is turned on last, after all managers have joined. Until then, a restarted manager rejoins
// automatically, and a first manager that lost quorum to a partial join can force a new cluster. A locked one
// cannot (moby/moby#36852). The user has not seen the key yet, so the setup stores it encrypted until the
// setup is deleted or undone.
import { AppError } from '../../../../shared/errors.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import {
  changeSwarm,
  isAutolocked,
  leadsOrFollows,
  readSwarm,
  readUnlockKey,
  untilStanding,
} from '../../cluster/index.ts'
import type { Standing } from '../../../core/docker/membership.ts'
import { askedAnew, isLeaderless } from '../../../core/state/leaderless.ts'
import type { SceneMachine } from '../setupDocument.ts'
import { whoseLock } from './lockedEngine.ts'
import { managerEngine, managerEngines, within } from './managerEngine.ts'
import { refuseLocked } from './sameSwarm.ts'
import type { RunContext, Work } from './work.ts'

const askMs = 30_000
/** How long an unlocked manager has to find the leader. */
const backMs = 25_000

/** Turns autolock on (POST /swarm/update) and stores the key (GET /swarm/unlockkey). */
export const lock: Work = {
  limitMs: 200_000,
  breakable: false,
  take: async (context) => {
    const { tools, signal } = context
    const engine = await managerEngine(context)
    if (!isAutolocked(await readSwarm(engine, signal))) await setAutolock(engine, true, signal)
    const key = await readUnlockKey(engine, signal)
    if (key === '') {
      throw new AppError('engine.failed', 'Autolock is on, but Docker did not return the unlock key.', {
        hint: 'Do not restart any manager until you have the key. Try again, or run docker swarm unlock-key on a manager.',
      })
    }
    await tools.unlockKeys.hold(key)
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
 * Turns autolock off during `work`, because unlocking a restarted manager can break its overlay networking
 * again. This applies only to a new, unused swarm, since turning autolock back on generates a new key.
 */
export async function withoutAutolock<T>(context: RunContext, work: () => Promise<T>): Promise<T> {
  const { signal, scene, mayStopTasks } = context
  if (scene.kind !== 'new' || !mayStopTasks) return work()
  const engine = await managerEngine(context)
  if ((await readUnlockKey(engine, signal)) === '') return work()
  context.say('Temporarily turning autolock off')
  await setAutolock(engine, false, signal)
  try {
    return await work()
  } finally {
    const limit = AbortSignal.timeout(askMs)
    try {
      await setAutolock(await managerEngine({ ...context, signal: limit }), true, limit)
    } catch {
      // Do not hide an error thrown by `work`.
      context.say('Autolock is still off. Turn it on with docker swarm update --autolock=true')
    }
  }
}

/**
 * Reads the key from any unlocked manager. Returns an empty string if autolock is off or no manager provides
 * the key. Throws `swarm.noQuorum` or a similar error during a leader election.
 */
async function keyOf({ tools, scene, signal }: RunContext): Promise<string> {
  try {
    return await within(askMs, signal, (limit) =>
      Promise.any(
        managerEngines({ tools, scene, signal: limit }).map(async (engine) => {
          const asked = await engine
          return askedAnew((each) => readUnlockKey(asked, each), limit)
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
 * Waits until a server is active in the swarm again, and unlocks it if needed.
 * Throws `swarm.locked` if the key is unknown, `swarm.unlockKeyWrong` or `timeout`.
 */
export async function backInSwarm(
  context: RunContext,
  { id, name, role }: SceneMachine,
  { key, withinMs }: { readonly key: string; readonly withinMs: number },
): Promise<Standing> {
  const takesPart = (standing: Standing): boolean =>
    role === 'manager' ? leadsOrFollows(standing) : standing.state === 'active'
  const engine = (signal: AbortSignal): Promise<Engine> => context.tools.host(id).engine(signal)
  const waiting = untilStanding(takesPart, { engine, name, key, signal: context.signal, limitMs: withinMs })
  for (;;) {
    const next = await waiting.next()
    if (next.done === true) return next.value
    context.say(next.value.detail)
  }
}

/**
 * Unlocks a server that has become locked since an earlier run added it.
 * Throws `swarm.locked` if it is in another swarm or the key is unavailable, or `swarm.unlockKeyWrong`.
 */
export async function unlocked(
  context: RunContext,
  machine: SceneMachine,
  standing: Standing,
): Promise<Standing> {
  const { name } = machine
  if (!context.wasBegun(machine.id) || (await whoseLock(context, machine)) === 'foreign')
    refuseLocked(name, standing)
  const key = await keyOf(context)
  if (key === '') {
    throw new AppError(
      'swarm.locked',
      `${name} has been locked since Docker restarted, and no other manager can provide the key.`,
      {
        hint: 'Bring the other managers back online or run docker swarm unlock on the server, then try again. Or undo the setup.',
      },
    )
  }
  try {
    return await backInSwarm(context, machine, { key, withinMs: backMs })
  } catch (error) {
    if (!(error instanceof AppError) || error.code !== 'swarm.unlockKeyWrong') throw error
    throw new AppError(
      error.code,
      `${name} is locked and rejected this swarm's unlock key. Either the key was rotated or the server is in another swarm.`,
      { hint: 'Run docker swarm unlock on the server, then try again.', cause: error },
    )
  }
}
