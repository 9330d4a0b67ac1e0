// Autolock comes last of all, once every manager is in. Until then an engine that starts again finds back by itself, and a first
// manager whose majority went with a half-joined second one can begin its cluster anew: a locked one cannot (moby/moby#36852).
// Nobody was shown the key yet, so the set-up holds it, sealed, until it is removed or undone.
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

/** Another manager that says nothing for so long does not tell the key; milliseconds. */
const askMs = 30_000
/** A manager that was unlocked finds its leader within; milliseconds. */
const backMs = 25_000

/** POST /swarm/update where the new swarm shall lock itself, then GET /swarm/unlockkey. */
export const lock: Work = {
  limitMs: 200_000,
  breakable: false,
  take: async (context) => {
    const { tools, signal } = context
    const engine = await managerEngine(context)
    if (!isAutolocked(await readSwarm(engine, signal))) await setAutolock(engine, true, signal)
    const key = await readUnlockKey(engine, signal)
    if (key === '') {
      throw new AppError('engine.failed', 'Autolock is on, but the engine does not tell the unlock key.', {
        hint: 'Start no manager again before you have the key. Try again, or run docker swarm unlock-key on a manager.',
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
 * With autolock off meanwhile: a manager that comes back locked may lose its part in overlay networks again as it is unlocked.
 * Only in a new swarm that nobody uses yet, since turning it on again makes another unlock key.
 */
export async function withoutAutolock<T>(context: RunContext, work: () => Promise<T>): Promise<T> {
  const { signal, scene, mayStopTasks } = context
  if (scene.kind !== 'new' || !mayStopTasks) return work()
  const engine = await managerEngine(context)
  if ((await readUnlockKey(engine, signal)) === '') return work()
  context.say('Turning autolock off for the moment')
  await setAutolock(engine, false, signal)
  try {
    return await work()
  } finally {
    const limit = AbortSignal.timeout(askMs)
    try {
      await setAutolock(await managerEngine({ ...context, signal: limit }), true, limit)
    } catch {
      // Why `work` failed, if it did, matters more.
      context.say('Autolock is off now: turn it on again with docker swarm update --autolock=true')
    }
  }
}

/**
 * As a manager tells it that is open; empty where autolock is off or nobody knows it. Errors: `swarm.noQuorum` and the like where
 * the managers look for a leader.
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
 * Until a machine of this run takes part again; one that came back locked is unlocked. POST /swarm/unlock, GET /info.
 * Errors: `swarm.locked` where nobody knows the key, `swarm.unlockKeyWrong`, `timeout`.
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
 * Before a run goes on: a machine that it had begun on, and that is locked since, is unlocked.
 * Errors: `swarm.locked` where it is in another swarm, or nobody tells the key; `swarm.unlockKeyWrong`.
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
      `${name} is locked since its engine started, and no other manager tells the key.`,
      {
        hint: 'Bring the other managers back, or unlock it there with docker swarm unlock, then try again. Or undo.',
      },
    )
  }
  try {
    return await backInSwarm(context, machine, { key, withinMs: backMs })
  } catch (error) {
    if (!(error instanceof AppError) || error.code !== 'swarm.unlockKeyWrong') throw error
    throw new AppError(
      error.code,
      `${name} is locked, and the key of this set-up's swarm does not open it: the key was changed, or it is another swarm.`,
      { hint: 'Unlock it there with docker swarm unlock, then try again.', cause: error },
    )
  }
}
