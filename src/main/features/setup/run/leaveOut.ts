// A machine that is given up, as one that died: it goes off the swarm's list of nodes, dead or alive.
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

/** It shall not go on trying to join, and the swarm shall not wait for it. */
export const leaveOut: Work = {
  limitMs: 200_000,
  breakable: false,
  take: async (context) => {
    const machine = machineOf(context)
    const nodeId = context.scene.nodeIds[machine.id] ?? (await nodeIdThere(context, machine))
    // Before it leaves: a manager that goes while it still counts may take the majority with it.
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
    return `The swarm goes on without ${machine.name}${rest}`
  },
}

/** Where it became a node and the answer was lost; null where it cannot be asked either. */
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
 * Takes off the list what the machine had become. Where it is the second manager and took the majority with it, the first one
 * goes on alone. Errors: `swarm.quorumAtRisk` for a manager that the others cannot take off their list.
 * @param nodeId null where it was never told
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
      `${machine.name} may count among the managers, and the others could not take it off their list: ${error.message}`,
      {
        hint: 'Bring back a manager that does not answer, then leave this one out again. Or undo.',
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
  // In a swarm that was there before, another node may have had that address.
  const listed = context.scene.kind === 'new' ? await entriesOf(context, machine, manager) : []
  const ids = new Set([...(nodeId === null ? [] : [nodeId]), ...listed.map(({ id }) => id)])
  for (const id of ids) await removeNode(manager, id, context.signal)
}
