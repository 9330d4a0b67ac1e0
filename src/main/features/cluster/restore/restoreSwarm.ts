// Validates and starts the restore of a backup on the connected node.
import type { ActionOf } from '#shared/actions/index.ts'
import type { Backup } from '#shared/model/swarm/swarm.ts'
import type { Engine } from '#core/docker/engine.ts'
import { keyRequiredError } from '../raftState/unpackBackup.ts'
import { readMembership } from '#core/docker/membership/swarmMembership.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import { runSteps } from '#core/actions/steps.ts'
import { restoreSteps } from './restoreSteps.ts'
import { assertNotRedacted } from '#core/docker/redactSecrets.ts'
import type { ClusterTools } from '../clusterTools.ts'

export type RestoreAction = ActionOf<'swarm.restore'>

/**
 * Returns the given unlock key, falling back to the saved key. Throws AppError `input.invalid` if a required
 * key is missing.
 */
export function resolveBackupKey(
  backup: Pick<Backup, 'id' | 'autolock' | 'swarmId'>,
  given: string | undefined,
  { backupKeys }: Pick<ClusterTools, 'backupKeys'>,
): string | null {
  if (given !== undefined) assertNotRedacted(given, 'key')
  if (!backup.autolock) return given ?? null
  const key = given ?? backupKeys.get(backup)
  if (key === null) throw keyRequiredError()
  return key
}

/** Throws AppError `backup.notFound`, `backup.damaged` or `input.invalid`. Later failures are reported by the steps. */
export async function restore(
  engine: Engine,
  action: RestoreAction,
  tools: ClusterTools,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  const backup = await tools.backups.get(action.backup)
  const key = resolveBackupKey(backup, action.key, tools)
  const membership = await readMembership(engine, signal)
  const { steps, closing, leftovers } = restoreSteps(
    { backup, membership, key, advertise: action.advertiseAddr },
    tools,
  )
  return {
    target: { kind: 'cluster', id: backup.swarmId, name: tools.connection.name },
    follow: {
      kind: 'steps',
      run: (stepTools, stopSignal) => runSteps(steps, closing, stepTools, stopSignal),
    },
    warnings: [],
    undo: null,
    leftovers,
    action,
  }
}
