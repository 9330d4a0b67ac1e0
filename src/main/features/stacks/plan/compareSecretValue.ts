// Compares a deployed secret with a value, although Swarm never returns a secret's value.
import { updateObject } from '#core/docker/api/objects.ts'
import type { Engine } from '#core/docker/engine.ts'
import { isOutOfSequence } from '#core/docker/retryOnConflict.ts'
import { toSwarmError } from '#core/docker/swarmError.ts'
import { matchesFingerprint, type SecretFingerprints } from '../model/secretFingerprints.ts'
import type { LiveObject } from '../model/readLiveSwarm.ts'

export interface SecretAccess {
  readonly engine: Engine
  readonly isReadOnly: boolean
}

/** Returns null if the secret has no fingerprint and the connection is read-only. */
export async function isSecretValue(
  { engine, isReadOnly }: SecretAccess,
  fingerprints: SecretFingerprints,
  secret: LiveObject,
  data: string,
  signal: AbortSignal,
): Promise<boolean | null> {
  // Swarm does not compare an empty value, and no secret is empty.
  if (data === '') return false
  return (
    matchesFingerprint(fingerprints, secret.id, data) ??
    (isReadOnly ? null : hasSecretValue(engine, secret, data, signal))
  )
}

/**
 * Checks whether a secret's value equals `data`, by sending an update that contains `data`.
 * The update uses version 0, which no object has, so it always fails and changes nothing. Swarm checks the
 * value first and the version second. If the error is about the version, the value must have matched.
 */
export async function hasSecretValue(engine: Engine, secret: LiveObject, data: string, signal: AbortSignal) {
  const subject = `secret ${secret.name}`
  const spec = { ...secret.spec, Data: data }
  try {
    await updateObject(engine, 'secret', secret.id, spec, signal, { version: 0, about: subject })
    return true
  } catch (error) {
    if (isOutOfSequence(error)) return true
    const failure = toSwarmError(error, subject)
    if (/only updates to labels/i.test(failure.message)) return false
    throw failure
  }
}
