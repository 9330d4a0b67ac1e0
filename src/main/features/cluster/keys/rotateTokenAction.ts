// Rotates a join token. The result does not contain the new token, which is requested separately.
import type { ActionOf } from '#shared/actions/index.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { changeSwarm, keepSpec } from '../rawSwarm.ts'

export type RotateTokenAction = ActionOf<'swarm.rotateToken'>

export async function rotateToken(
  engine: Engine,
  action: RotateTokenAction,
  { connection }: Pick<ActionTools, 'connection'>,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  const rotation =
    action.role === 'manager'
      ? ({ rotateManagerToken: 'true' } as const)
      : ({ rotateWorkerToken: 'true' } as const)
  const before = await changeSwarm(engine, keepSpec, rotation, signal)
  return {
    target: { kind: 'cluster', id: before.ID, name: connection.name },
    follow: { kind: 'nothing', detail: `The previous ${action.role} token no longer works` },
    warnings: [],
    undo: null,
    action,
  }
}
