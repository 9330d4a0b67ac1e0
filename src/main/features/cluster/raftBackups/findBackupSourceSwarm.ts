// Checks whether the swarm that a backup came from is still running. If it is, the backup can be restored on
// a spare server as a test restore, but not on one of that swarm's managers. Restoring on a manager would
// break the swarm, because the other managers would keep contacting that node.
import { AppError } from '#shared/errors.ts'
import type { Backup } from '#shared/model/swarm/swarm.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { Engine } from '#core/docker/engine.ts'
import { hostOf } from '#core/docker/membership/savedSwarmAddresses.ts'
import { readMembership, type SwarmMembership } from '#core/docker/membership/swarmMembership.ts'
import { isActiveManager } from '../engine/restartChecks.ts'
import type { ClusterTools } from '../clusterTools.ts'

/** Short, because a manager responds immediately if its swarm has a leader. */
const REQUEST_TIMEOUT_MS = 5000

export interface RestoreTarget {
  readonly backup: Pick<Backup, 'swarmId'>
  /** The node's swarm membership before the restore. */
  readonly membership: SwarmMembership
  readonly advertise: string
}

/**
 * Returns the name of another connection to the backup's original swarm if that swarm still has a leader,
 * otherwise null. Throws AppError `engine.conflict` if the target node is one of that swarm's managers.
 */
export async function findRunningSwarm(
  { backup: { swarmId }, membership, advertise }: RestoreTarget,
  engine: Engine,
  {
    connection,
    otherConnections,
    findManagerWithLeader,
    unlockKeys,
  }: Pick<ClusterTools, 'connection' | 'otherConnections' | 'findManagerWithLeader' | 'unlockKeys'>,
  signal: AbortSignal,
): Promise<string | null> {
  const results = await Promise.all(
    otherConnections(swarmId).map(async (other) => ({
      name: other.name,
      membership: other.engine === null ? null : await tryReadMembership(other.engine, signal),
    })),
  )
  let reportedBy: string | null = null
  for (const { name, membership: other } of results) {
    const isOther = other !== null && other.engineId !== membership.engineId
    if (!isOther || other.swarmId !== swarmId || !isActiveManager(other)) continue
    if (other.managers.some(({ address }) => hostOf(address) === hostOf(advertise))) {
      throw swarmRunningError(name, membership.name)
    }
    reportedBy = name
  }
  if (reportedBy !== null) return reportedBy
  if ((membership.swarmId ?? unlockKeys.lastSwarm(connection.id)) !== swarmId) return null
  const manager = await findManagerWithLeader(engine, signal)
  if (manager !== null) throw swarmRunningError(manager, membership.name)
  return null
}

/** Returns null if Docker does not respond. */
async function tryReadMembership(engine: Engine, signal: AbortSignal): Promise<SwarmMembership | null> {
  try {
    return await readMembership(engine, withTimeout(signal, REQUEST_TIMEOUT_MS))
  } catch {
    signal.throwIfAborted()
    return null
  }
}

const swarmRunningError = (reportedBy: string, name: string): AppError =>
  new AppError(
    'engine.conflict',
    `The backed-up swarm is still running: ${reportedBy} reports a leader, and ${name} is still listed as a manager.`,
    {
      hint: `To roll back to this backup, stop Docker on the other managers first. To test the backup, restore it on a server that was never a manager.`,
    },
  )
