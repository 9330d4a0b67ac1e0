import { AppError } from '#shared/errors.ts'
import { leaveSwarm, readMembership, type SwarmMembership } from '#core/docker/membership/swarmMembership.ts'
import type { MachineSpec } from '../setupDocument.ts'
import { identifyLockedSwarm } from './identifyLockedSwarm.ts'
import { canForceLeave, assertUnlocked } from './swarmOwnership.ts'
import { engineOf, type RunContext } from './stepHandler.ts'

/**
 * Forces a server to leave the setup's swarm. Does nothing if the server is now in another swarm. Throws if
 * the server is unreachable, or if it is locked and its swarm cannot be identified.
 */
export async function leave(context: RunContext, machine: MachineSpec): Promise<string> {
  let detail: string
  try {
    const engine = await engineOf(context, machine)
    const membership = await readMembership(engine, context.signal)
    if (membership.state === 'inactive') detail = `${machine.name} is not in a swarm`
    else if (!(await mayLeave(context, machine, membership))) {
      return `${machine.name} is now in another swarm and was not changed`
    } else {
      context.report(`${machine.name} is leaving the swarm`)
      await leaveSwarm(engine, { force: true }, context.signal)
      detail = `${machine.name} left the swarm`
    }
  } catch (error) {
    throw toLeaveError(machine, error)
  }
  const { [machine.id]: _, ...nodeIds } = context.spec.nodeIds
  context.updateSpec({ nodeIds })
  return detail
}

/**
 * Returns true if the server is in the setup's swarm and can be forced to leave. Throws AppError
 * `swarm.locked` if Docker is locked and the swarm ID cannot be read from disk.
 */
async function mayLeave(
  context: RunContext,
  machine: MachineSpec,
  membership: SwarmMembership,
): Promise<boolean> {
  if (membership.state !== 'locked') return canForceLeave(membership, context.spec)
  const owner = await identifyLockedSwarm(context, machine)
  if (owner === 'untold') assertUnlocked(machine.name, membership)
  return owner === 'ours'
}

function toLeaveError(machine: MachineSpec, error: unknown): unknown {
  if (!(error instanceof AppError)) return error
  return new AppError(error.code, `${machine.name} could not leave the swarm: ${error.message}`, {
    hint:
      error.code === 'swarm.locked'
        ? error.hint
        : `When the server is reachable, try the undo again, or run docker swarm leave --force on ${machine.name}.`,
    cause: error,
  })
}
