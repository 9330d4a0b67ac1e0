// A new join token for a role; whoever may see it asks for it.
import type { ActionOf } from '../../../shared/actions/index.ts'
import type { Engine } from '../../core/docker/engine.ts'
import type { Accepted } from '../../core/actions/accepted.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { changeSwarm, unchanged } from './rawSwarm.ts'

export type RotateTokenAction = ActionOf<'swarm.rotateToken'>

/** POST /swarm/update?rotateWorkerToken=true or rotateManagerToken=true. */
export async function rotateToken(
  engine: Engine,
  action: RotateTokenAction,
  { connection }: Pick<ActionTools, 'connection'>,
  signal: AbortSignal,
): Promise<Accepted> {
  const rotation =
    action.role === 'manager'
      ? ({ rotateManagerToken: 'true' } as const)
      : ({ rotateWorkerToken: 'true' } as const)
  const before = await changeSwarm(engine, unchanged, rotation, signal)
  return {
    target: { kind: 'cluster', id: before.ID, name: connection.name },
    follow: { kind: 'nothing', detail: `The token before lets no more ${action.role}s join` },
    warnings: [],
    undo: null,
    action,
  }
}
