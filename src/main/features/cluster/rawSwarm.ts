// The swarm exactly as the engine gave it, and changing parts of its spec (with re-read and re-apply, as services).
import { setTimeout as wait } from 'node:timers/promises'
import { z } from 'zod'
import { AppError } from '../../../shared/errors.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { askJson } from '../../core/docker/ask.ts'
import { swarmError } from '../../core/docker/swarmError.ts'
import { isOutOfSequence } from '../services/index.ts'
import { rawRequest } from '../../core/docker/engineRequest.ts'

const whole = z.number()
/** Only what the verbs touch is named; the rest survives unread. */
const rawSwarmSpec = z.looseObject({
  Orchestration: z.looseObject({ TaskHistoryRetentionLimit: whole.nullish() }).nullish(),
  Raft: z.looseObject({ SnapshotInterval: whole.nullish(), KeepOldSnapshots: whole.nullish() }).nullish(),
  /** Nanoseconds, as every duration here. */
  Dispatcher: z.looseObject({ HeartbeatPeriod: whole.nullish() }).nullish(),
  CAConfig: z
    .looseObject({
      NodeCertExpiry: whole.nullish(),
      ExternalCAs: z
        .array(
          z.looseObject({
            Protocol: z.string().nullish(),
            URL: z.string().nullish(),
            CACert: z.string().nullish(),
          }),
        )
        .nullish(),
      ForceRotate: whole.nullish(),
    })
    .nullish(),
  EncryptionConfig: z.looseObject({ AutoLockManagers: z.boolean().nullish() }).nullish(),
})
export type RawSwarmSpec = z.infer<typeof rawSwarmSpec>

const rawSwarm = z.looseObject({
  ID: z.string().min(1),
  Version: z.looseObject({ Index: whole }),
  Spec: rawSwarmSpec,
})
export type RawSwarm = z.infer<typeof rawSwarm>

/** What POST /swarm/update rotates besides. */
export interface Rotations {
  readonly rotateWorkerToken?: 'true'
  readonly rotateManagerToken?: 'true'
  readonly rotateManagerUnlockKey?: 'true'
}

const attempts = 6

/** GET /swarm. Errors: `swarm.*`. */
export async function readSwarm(engine: Engine, signal: AbortSignal): Promise<RawSwarm> {
  const answer = await askJson(engine, { path: '/swarm', about: 'the swarm' }, signal)
  const parsed = rawSwarm.safeParse(answer)
  if (parsed.success) return parsed.data
  throw new AppError('docker.notAnEngine', 'The answer about the swarm is not one of an engine.')
}

/**
 * POST /swarm/update. `apply` answers the whole new spec, or throws; called again after each re-read.
 * @returns the swarm as it was. Errors: `engine.conflict` where others keep changing it faster than it can be read
 */
export async function changeSwarm(
  engine: Engine,
  apply: (swarm: RawSwarm) => RawSwarmSpec,
  rotations: Rotations,
  signal: AbortSignal,
): Promise<RawSwarm> {
  const about = 'the swarm'
  for (let attempt = 1; ; attempt += 1) {
    const before = await readSwarm(engine, signal)
    const body = apply(before)
    try {
      const query = { version: before.Version.Index, ...rotations }
      await rawRequest(engine, { method: 'POST', path: '/swarm/update', query, body, about }, signal)
      return before
    } catch (error) {
      if (!isOutOfSequence(error)) throw swarmError(error, about)
      if (attempt === attempts) {
        throw new AppError(
          'engine.conflict',
          `The swarm keeps being changed by someone else; ${attempts} attempts came too late.`,
        )
      }
      await wait(20 * attempt * (1 + Math.random()), undefined, { signal })
    }
  }
}

/** The spec as it is: where only a rotation is asked for. */
export const unchanged = ({ Spec }: RawSwarm): RawSwarmSpec => Spec
export const isAutolocked = ({ Spec }: RawSwarm): boolean => Spec.EncryptionConfig?.AutoLockManagers ?? false
