// Reads, saves and deletes a swarm's unlock key.
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { UnlockKeys } from '../raftBackups/unlockKeyStore.ts'
import { readMembership } from '#core/docker/membership/swarmMembership.ts'
import { parseRecord, text } from '#core/docker/fieldSchemas.ts'
import { inspectUnlockKey } from '#core/docker/api/system.ts'

const unlockKeyRecord = z.object({ UnlockKey: text })

/**
 * Returns an empty string if autolock is off. Throws a `swarm.*` error if the node is not a working manager.
 */
export async function readUnlockKey(engine: Engine, signal: AbortSignal): Promise<string> {
  const raw = await inspectUnlockKey(engine, signal)
  return parseRecord(unlockKeyRecord, raw, 'the unlock key').UnlockKey
}

/**
 * In the result, `persistent` is true if the saved key survives a restart of Swarmdeck.
 * Throws AppError `engine.conflict` if autolock is off, and `swarm.*` if the node is not a
 * working manager.
 */
export async function saveCurrentKey(
  engine: Engine,
  unlockKeys: Pick<UnlockKeys, 'save'>,
  signal: AbortSignal,
): Promise<{ readonly persistent: boolean }> {
  const key = await readUnlockKey(engine, signal)
  const { swarmId } = await readMembership(engine, signal)
  if (key === '' || swarmId === null) {
    throw new AppError('engine.conflict', 'There is no key to save because autolock is off.', {
      hint: 'Turn autolock on first.',
    })
  }
  return unlockKeys.save(swarmId, key)
}

/** Succeeds even if no key is saved. */
export async function forgetKey(
  unlockKeys: Pick<UnlockKeys, 'forget'>,
  swarmId: string | null,
): Promise<{ readonly persistent: boolean }> {
  if (swarmId !== null) await unlockKeys.forget(swarmId)
  return { persistent: false }
}
