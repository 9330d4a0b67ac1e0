// The key that unlocks a swarm's managers: a secret, read to be shown once or to be kept.
import { z } from 'zod'
import { AppError } from '../../../shared/errors.ts'
import type { Engine } from '../../core/docker/engine.ts'
import type { UnlockKeys } from './backups/keptUnlockKeys.ts'
import { askJson } from '../../core/docker/ask.ts'
import { readStanding } from '../../core/docker/membership.ts'
import { parseRecord, text } from '../../core/docker/fields.ts'

const unlockKeyRecord = z.object({ UnlockKey: text })

/** Empty where autolock is off. GET /swarm/unlockkey. @throws AppError `swarm.*` */
export async function readUnlockKey(engine: Engine, signal: AbortSignal): Promise<string> {
  const raw = await askJson(engine, { path: '/swarm/unlockkey', about: 'the unlock key' }, signal)
  return parseRecord(unlockKeyRecord, raw, 'the unlock key').UnlockKey
}

/**
 * Keeps the present key of the engine's swarm. GET /swarm/unlockkey, GET /info.
 * @returns whether it outlives the program. @throws AppError `engine.conflict` where autolock is off, `swarm.*`
 */
export async function keepPresentKey(
  engine: Engine,
  unlockKeys: Pick<UnlockKeys, 'keep'>,
  signal: AbortSignal,
): Promise<{ readonly persistent: boolean }> {
  const key = await readUnlockKey(engine, signal)
  const { swarmId } = await readStanding(engine, signal)
  if (key === '' || swarmId === null) {
    throw new AppError('engine.conflict', 'Autolock is off: there is no key to keep.', {
      hint: 'Turn autolock on first.',
    })
  }
  return unlockKeys.keep(swarmId, key)
}

/** As the user wants it; nothing to forget is fine. */
export async function forgetKey(
  unlockKeys: Pick<UnlockKeys, 'forget'>,
  swarmId: string | null,
): Promise<{ readonly persistent: boolean }> {
  if (swarmId !== null) await unlockKeys.forget(swarmId)
  return { persistent: false }
}
