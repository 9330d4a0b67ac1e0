// Validates and starts the restore of a backup on the connected node.
import type { ActionOf } from '../../../shared/actions/index.ts'
import type { Backup } from '../../../shared/model/swarm.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { keyNeeded } from './raftState/unpack.ts'
import { readStanding } from '../../core/docker/membership.ts'
import type { Accepted } from '../../core/actions/accepted.ts'
import { takeSteps } from '../../core/actions/steps.ts'
import { restoreSteps } from './restoreSteps.ts'
import { wholeSecret } from '../../core/docker/secretTexts.ts'
import type { ClusterTools } from './tools.ts'

export type RestoreAction = ActionOf<'swarm.restore'>

/** Prefers the given key to the saved one. Throws `input.invalid` if a required key is missing. */
export function keyOf(
  backup: Pick<Backup, 'id' | 'autolock' | 'swarmId'>,
  given: string | undefined,
  { backupKeys }: Pick<ClusterTools, 'backupKeys'>,
): string | null {
  if (given !== undefined) wholeSecret(given, 'key')
  if (!backup.autolock) return given ?? null
  const key = given ?? backupKeys.of(backup)
  if (key === null) throw keyNeeded()
  return key
}

/** Throws `backup.notFound`, `backup.damaged` or `input.invalid`. All other errors come from the steps. */
export async function restore(
  engine: Engine,
  action: RestoreAction,
  tools: ClusterTools,
  signal: AbortSignal,
): Promise<Accepted> {
  const backup = await tools.backups.get(action.backup)
  const key = keyOf(backup, action.key, tools)
  const standing = await readStanding(engine, signal)
  const { steps, closing, leftovers } = restoreSteps(
    { backup, standing, key, advertise: action.advertiseAddr },
    tools,
  )
  return {
    target: { kind: 'cluster', id: backup.swarmId, name: tools.connection.name },
    follow: { kind: 'steps', run: (around, ending) => takeSteps(steps, closing, around, ending) },
    warnings: [],
    undo: null,
    leftovers,
    action,
  }
}
