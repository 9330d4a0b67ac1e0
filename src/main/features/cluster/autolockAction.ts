// Autolock on and off, and the key that goes with it. No operation ever holds the key: whoever may see it asks for it.
import { AppError } from '../../../shared/errors.ts'
import type { ActionOf } from '../../../shared/actions/index.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { listNodes } from '../../core/state/read/nodes.ts'
import { readUnlockKey } from './unlockKey.ts'
import type { Accepted } from '../../core/actions/accepted.ts'
import { answers } from '../nodes/index.ts'
import { listed } from '../../core/actions/consequence.ts'
import { changeSwarm, isAutolocked, readSwarm, unchanged } from './rawSwarm.ts'
import type { ClusterTools } from './tools.ts'

export type AutolockAction = ActionOf<'swarm.autolock'>
export type RotateUnlockKeyAction = ActionOf<'swarm.rotateUnlockKey'>
type Tools = Pick<ClusterTools, 'connection' | 'unlockKeys'>

/** POST /swarm/update, Spec.EncryptionConfig.AutoLockManagers; GET /swarm/unlockkey to keep the key, GET /nodes to forget it. */
export async function setAutolock(
  engine: Engine,
  action: AutolockAction,
  { connection, unlockKeys }: Tools,
  signal: AbortSignal,
): Promise<Accepted> {
  const before = await changeSwarm(
    engine,
    ({ Spec }) => ({ ...Spec, EncryptionConfig: { ...Spec.EncryptionConfig, AutoLockManagers: action.on } }),
    {},
    signal,
  )
  const was = isAutolocked(before)
  // One that is kept from before opens nothing new: the new key comes first from now on, as when it is rotated.
  const replaces = !was && unlockKeys.kept(before.ID) !== null
  const told = action.on
    ? action.keepKey || replaces
      ? await keepKey(engine, unlockKeys, before.ID, signal)
      : null
    : await letGo(engine, unlockKeys, before.ID, signal)
  const state = action.on ? 'on' : 'off'
  return {
    target: { kind: 'cluster', id: before.ID, name: connection.name },
    follow: {
      kind: 'nothing',
      detail: was === action.on ? `Autolock was ${state} already` : `Autolock is ${state}`,
    },
    warnings: told === null ? [] : [told],
    // Turning it on again makes a new key, which has to be shown or kept: an undo does neither.
    undo: action.on && !was ? { kind: 'swarm.autolock', on: false, keepKey: false } : null,
    action,
  }
}

/**
 * POST /swarm/update?rotateManagerUnlockKey=true; a kept key is replaced by the new one, and stays beside it while a manager
 * needs it (GET /nodes).
 * Errors: `engine.conflict` where autolock is off.
 */
export async function rotateUnlockKey(
  engine: Engine,
  action: RotateUnlockKeyAction,
  { connection, unlockKeys }: Tools,
  signal: AbortSignal,
): Promise<Accepted> {
  if (!isAutolocked(await readSwarm(engine, signal))) throw autolockOff()
  const before = await changeSwarm(engine, unchanged, { rotateManagerUnlockKey: 'true' }, signal)
  const replaced =
    unlockKeys.kept(before.ID) === null ? null : await keepKey(engine, unlockKeys, before.ID, signal)
  return {
    target: { kind: 'cluster', id: before.ID, name: connection.name },
    follow: { kind: 'nothing', detail: 'The unlock key was rotated' },
    warnings: replaced === null ? [] : [replaced],
    undo: null,
    action,
  }
}

export const autolockOff = (): AppError =>
  new AppError('engine.conflict', 'Autolock is off: there is no unlock key.', {
    hint: 'Turn autolock on first.',
  })

/** The names of the managers that do not answer: whatever is changed meanwhile, they come back with the key so far. */
export const awayManagers = (nodes: readonly SwarmNode[]): string[] =>
  nodes.filter((node) => node.manager !== null && !answers(node)).map(({ hostname }) => hostname)

/** As in `node2 is away and still needs the key so far`. */
export const stillNeedKey = (away: readonly string[]): string =>
  `${listed(away)} ${away.length === 1 ? 'is away and still needs' : 'are away and still need'} the key so far`

/** A manager that is away comes back locked with the key so far. @returns why that has to stay; null where it need not */
async function whyNeeded(engine: Engine, signal: AbortSignal): Promise<string | null> {
  try {
    const away = awayManagers(await listNodes(engine, signal))
    return away.length === 0 ? null : stillNeedKey(away)
  } catch {
    // The change is made by now, and a key too many does no harm.
    return 'whether a manager needs it could not be read'
  }
}

async function letGo(
  engine: Engine,
  unlockKeys: ClusterTools['unlockKeys'],
  swarmId: string,
  signal: AbortSignal,
): Promise<string | null> {
  const why = await whyNeeded(engine, signal)
  if (why !== null) return unlockKeys.kept(swarmId) === null ? null : `The unlock key is still kept: ${why}`
  // Also where this program cannot open it, as the browser host what the desktop has sealed.
  await unlockKeys.retire(swarmId)
  return null
}

/** The change is made by now: a key that cannot be kept is a remark, not a failure. */
async function keepKey(
  engine: Engine,
  unlockKeys: ClusterTools['unlockKeys'],
  swarmId: string,
  signal: AbortSignal,
): Promise<string> {
  try {
    const { persistent } = await unlockKeys.keep(swarmId, await readUnlockKey(engine, signal))
    const told = persistent ? 'The unlock key is kept' : 'The unlock key is kept until Swarmdeck closes'
    if (unlockKeys.all(swarmId).length < 2) return told
    const why = await whyNeeded(engine, signal)
    if (why !== null) return `${told}, and the one before: ${why}`
    unlockKeys.settle(swarmId)
    return told
  } catch (error) {
    const because = error instanceof AppError ? ` ${error.message}` : ''
    return `The unlock key could not be kept.${because} Show it and put it in a safe place.`
  }
}
