// The swarm as such, read from a manager: its settings and CA, the way in for new nodes, where an engine stands.
import { AppError } from '../../../shared/errors.ts'
import type { ConnectionTest } from '../../../shared/model/connection.ts'
import type { JoinRole, JoinToken, OldAddress, SwarmDetails } from '../../../shared/model/swarm.ts'
import { joinCommand } from '../../../shared/actions/cluster.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { withHost } from '../../core/state/savedAddresses.ts'
import type { UnlockKeys } from './backups/keptUnlockKeys.ts'
import { askJson } from '../../core/docker/ask.ts'
import { readJoinToken, readStanding } from '../../core/docker/membership.ts'
import { getNode } from '../../core/state/read/nodes.ts'
import { oldAddressOf } from '../nodes/index.ts'
import { checkManager } from '../../core/state/records/clusterRecord.ts'
import { normalizeSwarmDetails } from './swarmRecord.ts'
import { readUnlockKey } from './unlockKey.ts'

/** Where an engine stands, with or without a quorum; joining and broken count as a worker. GET /info. */
export async function standingOf(
  engine: Engine,
  signal: AbortSignal,
): Promise<Pick<ConnectionTest, 'nodeName' | 'swarm' | 'swarmId'>> {
  const { name, state, manager, swarmId } = await readStanding(engine, signal)
  const swarm = state === 'inactive' ? 'none' : state === 'locked' ? 'locked' : manager ? 'manager' : 'worker'
  return { nodeName: name, swarm, swarmId }
}

/**
 * GET /info, GET /swarm, GET /nodes/{this one}, and with autolock GET /swarm/unlockkey.
 * @throws AppError `swarm.none`, `swarm.notManager`, `swarm.locked`, `swarm.noQuorum`
 */
export async function swarmDetails(
  engine: Engine,
  unlockKeys: Pick<UnlockKeys, 'all'>,
  signal: AbortSignal,
): Promise<SwarmDetails> {
  await mustManage(engine, signal)
  const [raw, { address: joinAddress, old: oldAddress }] = await Promise.all([
    askJson(engine, { path: '/swarm', about: 'the swarm' }, signal),
    doorOf(engine, signal),
  ])
  const details = normalizeSwarmDetails(raw, { joinAddress, oldAddress, unlockKeyKept: false })
  const kept = details.autolock ? unlockKeys.all(details.swarmId) : []
  if (kept.length === 0) return details
  // One that was rotated elsewhere opens nothing any more: it must not look safe.
  return { ...details, unlockKeyKept: kept.includes(await readUnlockKey(engine, signal)) }
}

/** The whole token with the line that docker prints for it; a secret. @throws as swarmDetails */
export async function joinTokenOf(engine: Engine, role: JoinRole, signal: AbortSignal): Promise<JoinToken> {
  await mustManage(engine, signal)
  const [token, { address }] = await Promise.all([
    readJoinToken(engine, role, signal),
    doorOf(engine, signal),
  ])
  return { role, token, address, command: joinCommand(token, address) }
}

/**
 * Where new nodes go: what this manager advertises; else any manager it knows. `docker swarm join-token` prints the address
 * of its Raft state, which a restore on another machine leaves as it was; that is told beside.
 */
async function doorOf(
  engine: Engine,
  signal: AbortSignal,
): Promise<{ readonly address: string; readonly old: OldAddress | null }> {
  const { nodeId, nodeAddress, managers } = await readStanding(engine, signal)
  if (nodeId !== null) {
    const node = await getNode(engine, nodeId, signal)
    const old = oldAddressOf(node, nodeAddress)
    const address = old?.now ?? node.manager?.address ?? ''
    if (address !== '') return { address, old }
  }
  const known = managers.find((each) => each.nodeId === nodeId) ?? managers[0]
  if (known !== undefined && known.address !== '') return { address: known.address, old: null }
  if (nodeAddress === '') {
    throw new AppError('engine.failed', 'This manager does not say at which address it is reached.')
  }
  return { address: withHost(nodeAddress, '2377'), old: null }
}

/** The reason in words of the swarm, where the engine's own would be that of a missing route. */
async function mustManage(engine: Engine, signal: AbortSignal): Promise<void> {
  checkManager(await askJson(engine, { path: '/info', about: 'the engine itself' }, signal))
}
