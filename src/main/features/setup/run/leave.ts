import { AppError } from '../../../../shared/errors.ts'
import { leaveSwarm, readStanding, type Standing } from '../../../core/docker/membership.ts'
import type { SceneMachine } from '../setupDocument.ts'
import { whoseLock } from './lockedEngine.ts'
import { isOursToClear, refuseLocked } from './sameSwarm.ts'
import { engineOf, type RunContext } from './work.ts'

/**
 * Forces a server to leave this run's swarm. A server that has moved to another swarm is not changed.
 * Throws connection errors or `swarm.locked`, in which case the server still considers itself a node.
 */
export async function leave(context: RunContext, machine: SceneMachine): Promise<string> {
  let said: string
  try {
    const engine = await engineOf(context, machine)
    const standing = await readStanding(engine, context.signal)
    if (standing.state === 'inactive') said = `${machine.name} is not in a swarm`
    else if (!(await mayLeave(context, machine, standing))) {
      return `${machine.name} is now in another swarm and was not changed`
    } else {
      context.say(`${machine.name} is leaving the swarm`)
      await leaveSwarm(engine, { force: true }, context.signal)
      said = `${machine.name} left the swarm`
    }
  } catch (error) {
    throw stillInside(machine, error)
  }
  const { [machine.id]: _, ...nodeIds } = context.scene.nodeIds
  context.learn({ nodeIds })
  return said
}

/** Throws `swarm.locked` if Docker is locked and its swarm ID cannot be read from disk. */
async function mayLeave(context: RunContext, machine: SceneMachine, standing: Standing): Promise<boolean> {
  if (standing.state !== 'locked') return isOursToClear(standing, context.scene)
  const whose = await whoseLock(context, machine)
  if (whose === 'untold') refuseLocked(machine.name, standing)
  return whose === 'ours'
}

function stillInside(machine: SceneMachine, error: unknown): unknown {
  if (!(error instanceof AppError)) return error
  return new AppError(error.code, `${machine.name} could not leave the swarm: ${error.message}`, {
    hint:
      error.code === 'swarm.locked'
        ? error.hint
        : `When the server is reachable, undo again or run docker swarm leave --force on ${machine.name}.`,
    cause: error,
  })
}
