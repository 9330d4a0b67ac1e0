// A manager's address is stored in the Raft state. If the swarm is restored on a server with a different
// address, Docker still tells new managers to connect to the old address. Adding a manager would then break
// the quorum. This module detects the stale address before a manager is added.
import { AppError } from '#shared/errors.ts'
import { acceptQuorumRisk } from './quorum.ts'
import type { OldAddress } from '#shared/model/swarm/swarm.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { Engine } from '#core/docker/engine.ts'
import { hostOf } from '#core/docker/membership/savedSwarmAddresses.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { readMembership } from '#core/docker/membership/swarmMembership.ts'
import { listNodes } from '#core/state/read/nodes.ts'
import { compareRaftAddress } from '#core/state/staleRaftAddress.ts'
import { readAdvertisedAddress } from '../network/advertisedAddresses.ts'

const NODE_TIMEOUT_MS = 5000

/**
 * Finds the managers whose Raft address is outdated. Connects only to managers whose Raft address and node
 * address differ. Unreachable managers are assumed to be fine.
 */
export async function findStaleAddresses(
  engine: Engine,
  { nodeHost }: Pick<ActionTools, 'nodeHost'>,
  signal: AbortSignal,
): Promise<OldAddress[]> {
  const [{ nodeId, nodeAddress }, nodes] = await Promise.all([
    readMembership(engine, signal),
    listNodes(engine, signal),
  ])
  const found = await Promise.all(
    nodes.map(async (node) => {
      if (node.id === nodeId) return compareRaftAddress(node, nodeAddress)
      return compareRaftAddress(node, node.address) === null
        ? null
        : compareRaftAddress(node, await queryNode(node.id))
    }),
  )
  return found.filter((each) => each !== null)

  /** Returns the advertised address, or an empty string if the node does not respond. */
  async function queryNode(id: string): Promise<string> {
    const timeoutSignal = withTimeout(signal, NODE_TIMEOUT_MS)
    try {
      return (await readAdvertisedAddress(await nodeHost(id, timeoutSignal), timeoutSignal)) ?? ''
    } catch (error) {
      if (signal.aborted) throw error
      return ''
    }
  }
}

/**
 * Throws AppError `swarm.oldAddress` if any address is stale, because a new manager could not
 * reach the existing managers.
 */
export function assertNoStaleAddress(stale: readonly OldAddress[]): void {
  const [first] = stale
  if (first === undefined) return
  const { name, told: raftAddress, now: currentAddress } = first
  throw new AppError(
    'swarm.oldAddress',
    `${name} has moved to ${hostOf(currentAddress)} but still advertises its old address, ${hostOf(raftAddress)}. A new manager would be unable to connect, and the swarm would lose its quorum.`,
    acceptQuorumRisk({ nodeId: first.nodeId }),
  )
}
