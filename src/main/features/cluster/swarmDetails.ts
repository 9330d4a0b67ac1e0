// Reads the swarm's settings, CA and join tokens, and the connected node's role.
import { AppError } from '#shared/errors.ts'
import type { ConnectionTest } from '#shared/model/connection.ts'
import type { JoinRole, JoinToken, OldAddress, SwarmDetails } from '#shared/model/swarm/swarm.ts'
import { joinCommand } from '#shared/actions/cluster.ts'
import type { Engine } from '#core/docker/engine.ts'
import { joinHostPort } from '#core/docker/membership/savedSwarmAddresses.ts'
import type { UnlockKeys } from './raftBackups/unlockKeyStore.ts'
import { readJoinToken, readMembership } from '#core/docker/membership/swarmMembership.ts'
import { readInfo, inspectSwarm } from '#core/docker/api/system.ts'
import { getNode } from '#core/state/read/nodes.ts'
import { compareRaftAddress } from '../nodes/index.ts'
import { checkManager } from '#core/state/records/clusterRecord.ts'
import { normalizeSwarmDetails } from './swarmRecord.ts'
import { readUnlockKey } from './keys/unlockKey.ts'

/**
 * Reads the node's role, even if the swarm has no quorum. A node that is joining or in an error state counts
 * as a worker.
 */
export async function readSwarmRole(
  engine: Engine,
  signal: AbortSignal,
): Promise<Pick<ConnectionTest, 'nodeName' | 'swarm' | 'swarmId'>> {
  const { name, state, manager, swarmId } = await readMembership(engine, signal)
  const swarm = state === 'inactive' ? 'none' : state === 'locked' ? 'locked' : manager ? 'manager' : 'worker'
  return { nodeName: name, swarm, swarmId }
}

/** Throws AppError `swarm.none`, `swarm.notManager`, `swarm.locked` or `swarm.noQuorum`. */
export async function readSwarmDetails(
  engine: Engine,
  unlockKeys: Pick<UnlockKeys, 'all'>,
  signal: AbortSignal,
): Promise<SwarmDetails> {
  await assertManager(engine, signal)
  const [raw, { address: joinAddress, old: oldAddress }] = await Promise.all([
    inspectSwarm(engine, signal),
    readJoinAddress(engine, signal),
  ])
  const details = normalizeSwarmDetails(raw, { joinAddress, oldAddress, unlockKeyKept: false })
  const savedKeys = details.autolock ? unlockKeys.all(details.swarmId) : []
  if (savedKeys.length === 0) return details
  // Report the key as saved only if it matches the swarm's current key. The key may have been rotated outside
  // Swarmdeck.
  return { ...details, unlockKeyKept: savedKeys.includes(await readUnlockKey(engine, signal)) }
}

/**
 * Returns the unmasked token and join command, which are secret. Throws the same errors as
 * `readSwarmDetails`.
 */
export async function joinTokenOf(engine: Engine, role: JoinRole, signal: AbortSignal): Promise<JoinToken> {
  await assertManager(engine, signal)
  const [token, { address }] = await Promise.all([
    readJoinToken(engine, role, signal),
    readJoinAddress(engine, signal),
  ])
  return { role, token, address, command: joinCommand(token, address) }
}

/**
 * Returns this manager's advertised address, falling back to that of any known manager. `old` is set after a
 * restore on another server: it describes the previous address, which the Raft state still holds and `docker
 * swarm join-token` still prints.
 */
async function readJoinAddress(
  engine: Engine,
  signal: AbortSignal,
): Promise<{ readonly address: string; readonly old: OldAddress | null }> {
  const { nodeId, nodeAddress, managers } = await readMembership(engine, signal)
  if (nodeId !== null) {
    const node = await getNode(engine, nodeId, signal)
    const old = compareRaftAddress(node, nodeAddress)
    const address = old?.now ?? node.manager?.address ?? ''
    if (address !== '') return { address, old }
  }
  const known = managers.find((each) => each.nodeId === nodeId) ?? managers[0]
  if (known !== undefined && known.address !== '') return { address: known.address, old: null }
  if (nodeAddress === '') {
    throw new AppError('engine.failed', 'This manager did not report its address.')
  }
  return { address: joinHostPort(nodeAddress, '2377'), old: null }
}

/** Throws if the node is not a manager, with a clearer message than Docker's. */
async function assertManager(engine: Engine, signal: AbortSignal): Promise<void> {
  checkManager(await readInfo(engine, signal, { about: 'Docker' }))
}
