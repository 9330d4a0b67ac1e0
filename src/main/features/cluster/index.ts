// Swarm membership, settings, keys and Raft backups.
import { join } from 'node:path'
import { nodeLinkTable } from '../../core/nodeLinks/nodeLinkTable.ts'
import type { Core } from '../../core/core.ts'
import { bindTools } from '../../core/actions/define.ts'
import { fileBackups } from './backups/fileBackups.ts'
import { keptUnlockKeys } from './backups/keptUnlockKeys.ts'
import { swarmHandlers } from './handlers.ts'
import { seesLeader } from './recovery/readRecovery.ts'
import type { ClusterTools } from './tools.ts'
import { clusterActions } from './actions.ts'

export { dockerRootDir, leadsOrFollows, untilStanding } from './engineBack.ts'
export { onlyManagerOf, outsideDetail, replacedFolder } from './forcingWords.ts'
export { beginNewCluster, untilLeading } from './newCluster.ts'
export { EngineDown } from './raftState/engineDown.ts'
export { serviceCommand, usualService } from './raftState/engineService.ts'
export { lookAt, stoppable, type RaftMachine } from './raftState/look.ts'
export { changeSwarm, isAutolocked, readSwarm } from './rawSwarm.ts'
export { goneAddress } from './recovery/goneAddress.ts'
export { dayOf } from './recovery/recoveryScene.ts'
export { restart } from './restartEngine.ts'
export { readUnlockKey } from './unlockKey.ts'

export function createClusterFeature({ deps, store, clusters, nodeLinks }: Core) {
  const backups = fileBackups(join(deps.dataDir, 'backups'), nodeLinkTable(store.database).nameOf)
  const { unlockKeys, backupKeys } = keptUnlockKeys({
    secrets: store.secrets,
    backups,
    lastSwarm: (connectionId) => store.swarms.of(connectionId),
    log: deps.log,
  })
  const kept = { unlockKeys, backups, backupKeys }
  return {
    actions: bindTools(clusterActions, (tools): ClusterTools => ({
      ...tools,
      ...kept,
      seesLeader: (engine, signal) =>
        seesLeader({ connection: tools.connection, engine, nodeLinks, unlockKeys }, signal),
      elsewhere: (swarmId) => clusters.elsewhere(tools.connection.id, swarmId),
    })),
    handlers: { swarm: swarmHandlers({ ...kept, clusters, nodeLinks, audit: store.audit }) },
  }
}
