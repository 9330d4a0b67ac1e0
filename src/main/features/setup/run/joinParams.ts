// Reads the current join token and manager addresses.
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Engine } from '#core/docker/engine.ts'
import {
  readJoinToken,
  readMembership,
  type SwarmMembership,
} from '#core/docker/membership/swarmMembership.ts'
import { listNodes } from '#core/state/read/nodes.ts'
import { hostOf, joinHostPort, portOf } from '#core/docker/membership/savedSwarmAddresses.ts'
import { waitForNewManagers, compareRaftAddress } from '../../nodes/index.ts'
import type { MachineSpec } from '../setupDocument.ts'
import { recoverPartialJoin } from './recoverPartialJoin.ts'
import type { RunContext } from './stepHandler.ts'

export interface JoinParams {
  readonly token: string
  readonly remoteAddrs: readonly string[]
  /** Text to append to the step's result message. Usually empty. */
  readonly messageSuffix: string
}

/** Throws AppError `swarm.noQuorum` or a similar error if the swarm has no leader. */
export async function readJoinParams(
  context: RunContext,
  machine: MachineSpec,
  manager: Engine,
): Promise<JoinParams> {
  const messageSuffix = await recoverPartialJoin(context, machine, manager)
  if (machine.role === 'manager') await waitForJoiningManagers(context, manager)
  const [token, nodes, queriedManager] = await Promise.all([
    readJoinToken(manager, machine.role, context.signal),
    listNodes(manager, context.signal),
    readMembership(manager, context.signal),
  ])
  return { token, remoteAddrs: managerAddresses(nodes, queriedManager), messageSuffix }
}

/**
 * Waits up to ten seconds if someone else is adding a manager, because two managers must not join at the same
 * time. Does not wait for managers that this setup added. Throws if the user stops the setup.
 */
async function waitForJoiningManagers(context: RunContext, manager: Engine): Promise<void> {
  const { spec, signal, stop } = context
  let lastDetail = ''
  try {
    await waitForNewManagers(
      manager,
      AbortSignal.any([signal, stop]),
      Object.values(spec.nodeIds),
      (others) => {
        const names = others.map(({ hostname }) => hostname || 'another manager')
        const detail = `Waiting until ${names.join(', ')} ${names.length === 1 ? 'has' : 'have'} finished joining`
        context.report(detail, detail === lastDetail ? [] : [detail])
        lastDetail = detail
      },
    )
  } catch (error) {
    stop.throwIfAborted()
    throw error
  }
}

/** Lists reachable managers, starting with the leader. */
export function managerAddresses(
  nodes: readonly SwarmNode[],
  queriedManager: Pick<SwarmMembership, 'nodeId' | 'nodeAddress'>,
): string[] {
  return nodes
    .flatMap((node) => {
      const { id, manager, address } = node
      if (manager?.reachability !== 'reachable') return []
      // A manager restored on a different server keeps reporting its old address.
      const staleAddress =
        id === queriedManager.nodeId ? compareRaftAddress(node, queriedManager.nodeAddress) : null
      if (staleAddress !== null) return [{ leader: manager.leader, joinAddress: staleAddress.now }]
      // A leader may report its listen address (0.0.0.0 or ::) instead of a reachable one.
      const joinAddress = ['0.0.0.0', '::'].includes(hostOf(manager.address))
        ? joinHostPort(address, portOf(manager.address))
        : manager.address
      return [{ leader: manager.leader, joinAddress }]
    })
    .sort((a, b) => Number(b.leader) - Number(a.leader))
    .map(({ joinAddress }) => joinAddress)
}
