// Reads and updates the raw swarm spec. On a version conflict, it rereads the spec and reapplies the change.
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import type { Engine } from '#core/docker/engine.ts'
import { inspectSwarm, updateSwarm } from '#core/docker/api/system.ts'
import { MAX_UPDATE_ATTEMPTS, retryOnConflict } from '#core/docker/retryOnConflict.ts'

const integer = z.number()
/** Lists only the fields that actions change. All others pass through untouched. */
const rawSwarmSpec = z.looseObject({
  Orchestration: z.looseObject({ TaskHistoryRetentionLimit: integer.nullish() }).nullish(),
  Raft: z.looseObject({ SnapshotInterval: integer.nullish(), KeepOldSnapshots: integer.nullish() }).nullish(),
  /** All durations in the spec are in nanoseconds. */
  Dispatcher: z.looseObject({ HeartbeatPeriod: integer.nullish() }).nullish(),
  CAConfig: z
    .looseObject({
      NodeCertExpiry: integer.nullish(),
      ExternalCAs: z
        .array(
          z.looseObject({
            Protocol: z.string().nullish(),
            URL: z.string().nullish(),
            CACert: z.string().nullish(),
          }),
        )
        .nullish(),
      ForceRotate: integer.nullish(),
    })
    .nullish(),
  EncryptionConfig: z.looseObject({ AutoLockManagers: z.boolean().nullish() }).nullish(),
})
export type RawSwarmSpec = z.infer<typeof rawSwarmSpec>

const rawSwarm = z.looseObject({
  ID: z.string().min(1),
  Version: z.looseObject({ Index: integer }),
  Spec: rawSwarmSpec,
})
export type RawSwarm = z.infer<typeof rawSwarm>

/** Query parameters of POST /swarm/update. */
export interface Rotations {
  readonly rotateWorkerToken?: 'true'
  readonly rotateManagerToken?: 'true'
  readonly rotateManagerUnlockKey?: 'true'
}

/** Throws a `swarm.*` error if the node is locked or not a manager, or if the swarm has no leader. */
export async function readSwarm(engine: Engine, signal: AbortSignal): Promise<RawSwarm> {
  const response = await inspectSwarm(engine, signal)
  const parsed = rawSwarm.safeParse(response)
  if (parsed.success) return parsed.data
  throw new AppError('docker.notAnEngine', 'The host returned an invalid Docker API response.')
}

/**
 * Updates the swarm spec and returns the swarm as it was before the update. `apply` must return the complete
 * new spec, and is called again after each version conflict. Throws AppError `engine.conflict`
 * if every attempt conflicts.
 */
export async function changeSwarm(
  engine: Engine,
  apply: (swarm: RawSwarm) => RawSwarmSpec,
  rotations: Rotations,
  signal: AbortSignal,
): Promise<RawSwarm> {
  const update = async (): Promise<RawSwarm> => {
    const before = await readSwarm(engine, signal)
    await updateSwarm(engine, apply(before), signal, { version: before.Version.Index, ...rotations })
    return before
  }
  const conflict = `The update failed ${MAX_UPDATE_ATTEMPTS} times because someone else keeps changing the swarm.`
  return retryOnConflict(update, signal, () => conflict)
}

/** Pass this to `changeSwarm` to rotate a join token or the unlock key without changing the spec. */
export const keepSpec = ({ Spec }: RawSwarm): RawSwarmSpec => Spec
export const isAutolocked = ({ Spec }: RawSwarm): boolean => Spec.EncryptionConfig?.AutoLockManagers ?? false
