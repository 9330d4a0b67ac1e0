// Continues a setup without one of its servers, whether or not that server is reachable.
import { AppError } from '../../../../shared/errors.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import { isLeaderless } from '../../../core/state/leaderless.ts'
import { readStanding } from '../../../core/docker/membership.ts'
import type { SceneMachine } from '../setupDocument.ts'
import { mendHalfJoined, entriesOf } from './mendHalfJoined.ts'
import { leave } from './leave.ts'
import { managerEngine } from './managerEngine.ts'
import { removeNode } from './nodeObject.ts'
import { isOurs } from './sameSwarm.ts'
import { engineOf, machineOf, type RunContext, type Work } from './work.ts'

/** Stops the server from trying to join, and the swarm from waiting for it. */
export const leaveOut: Work = {
  limitMs: 200_000,
  breakable: false,
  take: async (context) => {
    const machine = machineOf(context)
    const nodeId = context.scene.nodeIds[machine.id] ?? (await nodeIdThere(context, machine))
    // Remove a manager first. If it leaves while still a Raft member, the swarm can lose quorum.
    if (machine.role === 'manager') await strikeOff(context, machine, nodeId)
    const rest = await leave(context, machine).then(
      () => '',
      (error: unknown) => {
        if (context.signal.aborted || !(error instanceof AppError)) throw error
        return `. ${error.hint}`
      },
    )
    const { [machine.id]: _, ...nodeIds } = context.scene.nodeIds
    context.learn({ nodeIds, managers: context.scene.managers.filter((id) => id !== nodeId) })
    await strikeOff(context, machine, nodeId)
    context.drop(machine.id)
    return `Continuing without ${machine.name}${rest}`
  },
}

/** Recovers the node ID if the join response was lost. Returns null if the server is unreachable. */
export async function nodeIdThere(context: RunContext, machine: SceneMachine): Promise<string | null> {
  try {
    const standing = await readStanding(await engineOf(context, machine), context.signal)
    return isOurs(standing, context.scene) ? standing.nodeId : null
  } catch (error) {
    if (error instanceof AppError && !context.signal.aborted) return null
    throw error
  }
}

/**
 * Removes the server's node entries. If it was the second manager and quorum is lost, the first manager forces
 * a new cluster. Throws `swarm.quorumAtRisk` if a manager cannot be removed.
 * @param nodeId null if unknown
 */
async function strikeOff(context: RunContext, machine: SceneMachine, nodeId: string | null): Promise<void> {
  try {
    const manager = await managerEngine(context, machine.id)
    try {
      await removeAll(context, machine, nodeId, manager)
    } catch (error) {
      if (!isLeaderless(error) || context.signal.aborted) throw error
      await mendHalfJoined(context, machine, manager)
      await removeAll(context, machine, nodeId, manager)
    }
  } catch (error) {
    if (machine.role === 'worker' || context.signal.aborted || !(error instanceof AppError)) throw error
    throw new AppError(
      'swarm.quorumAtRisk',
      `${machine.name} may still count as a manager, and the other managers could not remove it: ${error.message}`,
      {
        hint: 'Bring an unreachable manager back online, then skip this server again. Or undo the setup.',
        cause: error,
      },
    )
  }
}

async function removeAll(
  context: RunContext,
  machine: SceneMachine,
  nodeId: string | null,
  manager: Engine,
): Promise<void> {
  // In an existing swarm, another node may have used the same address.
  const listed = context.scene.kind === 'new' ? await entriesOf(context, machine, manager) : []
  const ids = new Set([...(nodeId === null ? [] : [nodeId]), ...listed.map(({ id }) => id)])
  for (const id of ids) await removeNode(manager, id, context.signal)
}
