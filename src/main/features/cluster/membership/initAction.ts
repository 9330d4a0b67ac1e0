// Creates a swarm with the connected node as its first manager.
import type { ActionOf } from '#shared/actions/index.ts'
import type { Engine } from '#core/docker/engine.ts'
import { initSwarm, readMembership } from '#core/docker/membership/swarmMembership.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { alreadyInSwarmError } from './joinAction.ts'

export type InitAction = ActionOf<'swarm.init'>

/** Creates a swarm. The result omits the unlock key, which clients fetch with a separate request. */
export async function createSwarm(
  engine: Engine,
  action: InitAction,
  { connection }: Pick<ActionTools, 'connection'>,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  const before = await readMembership(engine, signal)
  if (before.state !== 'inactive') throw alreadyInSwarmError(before)
  await initSwarm(engine, action, signal)
  const { name, swarmId, error } = await readMembership(engine, signal)
  return {
    target: { kind: 'cluster', id: swarmId, name: connection.name },
    follow: { kind: 'nothing', detail: `${name} is the first manager of a new swarm` },
    warnings: error === '' ? [] : [error],
    undo: null,
    action,
  }
}
