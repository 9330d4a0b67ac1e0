// Continues a setup without one of its servers, whether or not that server is reachable.
import { AppError } from '#shared/errors.ts'
import type { Engine } from '#core/docker/engine.ts'
import { isLeaderless } from '#core/state/leaderElection.ts'
import { readMembership } from '#core/docker/membership/swarmMembership.ts'
import type { MachineSpec } from '../setupDocument.ts'
import { recoverPartialJoin, findNodeEntries } from './recoverPartialJoin.ts'
import { revokeSkippedServer } from './firewall.ts'
import { leave } from './leave.ts'
import { selectManager } from './selectManager.ts'
import { removeNode } from './nodeOperations.ts'
import { isInTargetSwarm } from './swarmOwnership.ts'
import { engineOf, machineOf, type RunContext, type StepHandler } from './stepHandler.ts'

/** Cancels the server's join attempt and removes its node from the swarm. */
export const skipMachine: StepHandler = {
  timeoutMs: 200_000,
  cancelable: false,
  run: async (context) => {
    const machine = machineOf(context)
    const nodeId = context.spec.nodeIds[machine.id] ?? (await readNodeId(context, machine))
    // Demote and remove a manager before it leaves the swarm. Otherwise, the other managers would still
    // count it as a Raft member, and the swarm could lose quorum.
    if (machine.role === 'manager') await removeFromSwarm(context, machine, nodeId)
    const hintSuffix = await leave(context, machine).then(
      () => '',
      (error: unknown) => {
        if (context.signal.aborted || !(error instanceof AppError)) throw error
        return `. ${error.hint}`
      },
    )
    const { [machine.id]: _, ...nodeIds } = context.spec.nodeIds
    context.updateSpec({ nodeIds, managers: context.spec.managers.filter((id) => id !== nodeId) })
    await removeFromSwarm(context, machine, nodeId)
    const warning = await revokeSkippedServer(context, machine)
    context.drop(machine.id)
    return `Continuing without ${machine.name}${warning === '' ? '' : `. ${warning}`}${hintSuffix}`
  },
}

/**
 * Reads the node ID from the server itself, in case the response to the join request was lost. Returns null
 * if the server is unreachable or is not in this setup's swarm.
 */
export async function readNodeId(context: RunContext, machine: MachineSpec): Promise<string | null> {
  try {
    const membership = await readMembership(await engineOf(context, machine), context.signal)
    return isInTargetSwarm(membership, context.spec) ? membership.nodeId : null
  } catch (error) {
    if (error instanceof AppError && !context.signal.aborted) return null
    throw error
  }
}

/**
 * Removes the server from the swarm's node list. First restores quorum if the server broke it by failing to
 * join as the second manager. Throws AppError `swarm.quorumAtRisk` if a manager cannot be
 * removed.
 * @param nodeId the server's node ID, or null if it is unknown
 */
async function removeFromSwarm(
  context: RunContext,
  machine: MachineSpec,
  nodeId: string | null,
): Promise<void> {
  try {
    const manager = await selectManager(context, machine.id)
    try {
      await removeNodeEntries(context, machine, nodeId, manager)
    } catch (error) {
      if (!isLeaderless(error) || context.signal.aborted) throw error
      await recoverPartialJoin(context, machine, manager)
      await removeNodeEntries(context, machine, nodeId, manager)
    }
  } catch (error) {
    if (machine.role === 'worker' || context.signal.aborted || !(error instanceof AppError)) throw error
    throw new AppError(
      'swarm.quorumAtRisk',
      `${machine.name} may still be registered as a manager, and the other managers could not remove it: ${error.message}`,
      {
        hint: 'Bring any unreachable managers back online, then skip this server again. Or undo the setup.',
        cause: error,
      },
    )
  }
}

async function removeNodeEntries(
  context: RunContext,
  machine: MachineSpec,
  nodeId: string | null,
  manager: Engine,
): Promise<void> {
  // Look up nodes by address only in a new swarm. An existing swarm may list an unrelated node that used the
  // same address.
  const nodesAtAddress = context.spec.kind === 'new' ? await findNodeEntries(context, machine, manager) : []
  const ids = new Set([...(nodeId === null ? [] : [nodeId]), ...nodesAtAddress.map(({ id }) => id)])
  for (const id of ids) await removeNode(manager, id, context.signal)
}
