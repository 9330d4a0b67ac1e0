// Reads cluster-wide information from the connected manager.
import { AppError } from '#shared/errors.ts'
import type { ClusterInfo } from '#shared/state/cluster.ts'
import type { Engine } from '../../docker/engine.ts'
import { readInfo, inspectSwarm } from '../../docker/api/system.ts'
import { isManagerTimeout } from '../leaderElection.ts'
import { checkManager, normalizeClusterInfo } from '../records/clusterRecord.ts'

/**
 * GET /info and GET /swarm.
 * @throws AppError `swarm.none`, `swarm.notManager`, `swarm.locked`, `swarm.noQuorum`
 */
export async function readClusterInfo(engine: Engine, signal: AbortSignal): Promise<ClusterInfo> {
  const requestedAt = Date.now()
  const inspection = inspectSwarm(engine, signal)
  // `checkManager` explains a failure better.
  inspection.catch(() => {})
  const info = await readInfo(engine, signal, { about: 'the system information' })
  const readAt = (requestedAt + Date.now()) / 2
  checkManager(info)
  const swarm = await inspection.catch((error: unknown) => {
    // This node is an active manager, so a timeout from GET /swarm means that the swarm has no leader.
    if (isManagerTimeout(error)) {
      throw new AppError(
        'swarm.noQuorum',
        'The swarm has no leader: too few of its managers are responding.',
        {
          cause: error,
        },
      )
    }
    throw error
  })
  return normalizeClusterInfo(info, swarm, engine.apiVersion, readAt)
}
