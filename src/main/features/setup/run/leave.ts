// Taking a machine out of the swarm of this run, and only out of that one.
import { AppError } from '../../../../shared/errors.ts'
import { leaveSwarm, readStanding, type Standing } from '../../../core/docker/membership.ts'
import type { SceneMachine } from '../setupDocument.ts'
import { whoseLock } from './lockedEngine.ts'
import { isOursToClear, refuseLocked } from './sameSwarm.ts'
import { engineOf, type RunContext } from './work.ts'

/**
 * POST /swarm/leave, forced: what is taken back is taken back. A machine that is in another swarm by now is left alone.
 * Errors: those of the link, `swarm.locked`; then the machine still holds itself for a node.
 */
export async function leave(context: RunContext, machine: SceneMachine): Promise<string> {
  let said: string
  try {
    const engine = await engineOf(context, machine)
    const standing = await readStanding(engine, context.signal)
    if (standing.state === 'inactive') said = `${machine.name} is in no swarm`
    else if (!(await mayLeave(context, machine, standing))) {
      return `${machine.name} is in another swarm by now and was left alone`
    } else {
      context.say(`${machine.name} leaves`)
      await leaveSwarm(engine, { force: true }, context.signal)
      said = `${machine.name} left`
    }
  } catch (error) {
    throw stillInside(machine, error)
  }
  const { [machine.id]: _, ...nodeIds } = context.scene.nodeIds
  context.learn({ nodeIds })
  return said
}

/** Errors: `swarm.locked` where the engine is locked and its disk does not tell either which swarm it is in. */
async function mayLeave(context: RunContext, machine: SceneMachine, standing: Standing): Promise<boolean> {
  if (standing.state !== 'locked') return isOursToClear(standing, context.scene)
  const whose = await whoseLock(context, machine)
  if (whose === 'untold') refuseLocked(machine.name, standing)
  return whose === 'ours'
}

function stillInside(machine: SceneMachine, error: unknown): unknown {
  if (!(error instanceof AppError)) return error
  return new AppError(error.code, `${machine.name} could not be told to leave: ${error.message}`, {
    hint:
      error.code === 'swarm.locked'
        ? error.hint
        : `Once it answers, undo again, or run docker swarm leave --force on ${machine.name}.`,
    cause: error,
  })
}
