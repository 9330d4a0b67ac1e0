// Turns autolock on or off and rotates the unlock key. The operation's result never contains the key.
// Authorized users fetch the key with a separate request.
import { AppError } from '#shared/errors.ts'
import type { ActionOf } from '#shared/actions/index.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Engine } from '#core/docker/engine.ts'
import { listNodes } from '#core/state/read/nodes.ts'
import { readUnlockKey } from './unlockKey.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import { isAvailableManager } from '../../nodes/index.ts'
import { formatList } from '#core/actions/previewText.ts'
import { changeSwarm, isAutolocked, readSwarm, keepSpec } from '../rawSwarm.ts'
import type { ClusterTools } from '../clusterTools.ts'

export type AutolockAction = ActionOf<'swarm.autolock'>
export type RotateUnlockKeyAction = ActionOf<'swarm.rotateUnlockKey'>
type Tools = Pick<ClusterTools, 'connection' | 'unlockKeys'>

export async function setAutolock(
  engine: Engine,
  action: AutolockAction,
  { connection, unlockKeys }: Tools,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  const before = await changeSwarm(
    engine,
    ({ Spec }) => ({ ...Spec, EncryptionConfig: { ...Spec.EncryptionConfig, AutoLockManagers: action.on } }),
    {},
    signal,
  )
  const wasOn = isAutolocked(before)
  // Turning autolock on generates a new unlock key. If Swarmdeck has an older key saved for this swarm, save
  // the new key even if the user did not ask for that.
  const replacesSavedKey = !wasOn && unlockKeys.current(before.ID) !== null
  const message = action.on
    ? action.keepKey || replacesSavedKey
      ? await saveKey(engine, unlockKeys, before.ID, signal)
      : null
    : await deleteKeyIfUnused(engine, unlockKeys, before.ID, signal)
  const state = action.on ? 'on' : 'off'
  return {
    target: { kind: 'cluster', id: before.ID, name: connection.name },
    follow: {
      kind: 'nothing',
      detail: wasOn === action.on ? `Autolock was already ${state}` : `Autolock is ${state}`,
    },
    warnings: message === null ? [] : [message],
    // Offer no undo for turning autolock off. Turning it back on would generate a new unlock key without
    // showing or saving it.
    undo: action.on && !wasOn ? { kind: 'swarm.autolock', on: false, keepKey: false } : null,
    action,
  }
}

/**
 * Rotates the unlock key. If Swarmdeck has a saved key for this swarm, it saves the new key too. Unreachable
 * managers still need the old key, so that key is kept until they return.
 * @throws AppError `engine.conflict` if autolock is off
 */
export async function rotateUnlockKey(
  engine: Engine,
  action: RotateUnlockKeyAction,
  { connection, unlockKeys }: Tools,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  if (!isAutolocked(await readSwarm(engine, signal))) throw autolockOffError()
  const before = await changeSwarm(engine, keepSpec, { rotateManagerUnlockKey: 'true' }, signal)
  const saveMessage =
    unlockKeys.current(before.ID) === null ? null : await saveKey(engine, unlockKeys, before.ID, signal)
  return {
    target: { kind: 'cluster', id: before.ID, name: connection.name },
    follow: { kind: 'nothing', detail: 'The unlock key was rotated' },
    warnings: saveMessage === null ? [] : [saveMessage],
    undo: null,
    action,
  }
}

export const autolockOffError = (): AppError =>
  new AppError('engine.conflict', 'There is no unlock key because autolock is off.', {
    hint: 'Turn autolock on first.',
  })

/** Lists the managers that would miss a key change. They still need the old unlock key when they come back. */
export const unreachableManagers = (nodes: readonly SwarmNode[]): string[] =>
  nodes.filter((node) => node.manager !== null && !isAvailableManager(node)).map(({ hostname }) => hostname)

export const describeOldKeyUsers = (unreachable: readonly string[]): string =>
  `${formatList(unreachable)} ${unreachable.length === 1 ? 'is unreachable and still needs' : 'are unreachable and still need'} the old key`

/** Returns null if no manager needs the old key. */
async function findReasonToKeepKey(engine: Engine, signal: AbortSignal): Promise<string | null> {
  try {
    const unreachable = unreachableManagers(await listNodes(engine, signal))
    return unreachable.length === 0 ? null : describeOldKeyUsers(unreachable)
  } catch {
    // Keep the old key instead of failing: the swarm has already been updated, and an extra key is harmless.
    return 'Swarmdeck could not check whether a manager still needs the old key'
  }
}

async function deleteKeyIfUnused(
  engine: Engine,
  unlockKeys: ClusterTools['unlockKeys'],
  swarmId: string,
  signal: AbortSignal,
): Promise<string | null> {
  const reason = await findReasonToKeepKey(engine, signal)
  if (reason !== null)
    return unlockKeys.current(swarmId) === null ? null : `The unlock key remains saved because ${reason}`
  // Delete the saved key even if this process cannot decrypt it. For example, the browser host cannot decrypt
  // a key that the desktop app saved.
  await unlockKeys.retire(swarmId)
  return null
}

/**
 * Saves the unlock key and returns a message for the user. A failure is reported in that message instead of
 * being thrown, because the swarm has already been updated.
 */
async function saveKey(
  engine: Engine,
  unlockKeys: ClusterTools['unlockKeys'],
  swarmId: string,
  signal: AbortSignal,
): Promise<string> {
  try {
    const { persistent } = await unlockKeys.save(swarmId, await readUnlockKey(engine, signal))
    const message = persistent
      ? 'The unlock key is saved'
      : 'The unlock key is saved only until Swarmdeck closes'
    if (unlockKeys.all(swarmId).length < 2) return message
    const reason = await findReasonToKeepKey(engine, signal)
    if (reason !== null) return `${message}. The previous key is also kept because ${reason}`
    unlockKeys.clearFallbacks(swarmId)
    return message
  } catch (error) {
    const cause = error instanceof AppError ? ` ${error.message}` : ''
    return `The unlock key could not be saved.${cause} View the key on the Cluster page and store it somewhere safe.`
  }
}
