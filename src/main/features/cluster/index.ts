// Swarm membership, settings, keys and Raft backups.
import { join } from 'node:path'
import { createNodeConnectionTable } from '#core/nodeConnections/nodeConnectionTable.ts'
import type { Core } from '#core/core.ts'
import type { Host } from '#core/hosts/host.ts'
import { bindTools } from '#core/actions/defineAction.ts'
import { createFileBackups } from './raftBackups/fileBackupStore.ts'
import { createUnlockKeyStore } from './raftBackups/unlockKeyStore.ts'
import { swarmHandlers } from './handlers.ts'
import { findManagerWithLeader } from './recovery/diagnoseQuorum.ts'
import type { ClusterTools } from './clusterTools.ts'
import { clusterActions } from './actions.ts'

export { listStandaloneContainers, type StandaloneContainer } from './engine/standaloneContainers.ts'
export { inspectWithRetry, isActiveManager, waitForMembership } from './engine/restartChecks.ts'
export { startNewCluster, waitForLeadership } from './recovery/forceNewClusterHelpers.ts'
export { createOverlayRepair } from './restore/overlayRepair.ts'
export { changeSwarm, isAutolocked, readSwarm } from './rawSwarm.ts'
export { findStaleAddress } from './recovery/staleAddress.ts'
export { restart } from './engine/restartEngine.ts'
export { readUnlockKey } from './keys/unlockKey.ts'

export function createClusterFeature({ deps, store, clusters, nodeConnections }: Core) {
  const backups = createFileBackups(
    join(deps.dataDir, 'backups'),
    createNodeConnectionTable(store.database).nameOf,
  )
  const { unlockKeys, backupKeys } = createUnlockKeyStore({
    secrets: store.secrets,
    backups,
    lastSwarm: (connectionId) => store.swarms.get(connectionId),
    formerSwarm: (connectionId) => store.swarms.getFormer(connectionId),
    log: deps.log,
  })
  const stores = { unlockKeys, backups, backupKeys }
  return {
    actions: bindTools(clusterActions, (tools): ClusterTools => ({
      ...tools,
      ...stores,
      nodeHost: (nodeId, signal) => tools.nodeHost(nodeId, signal).then(allowSudo),
      connectedHost: (signal) => tools.connectedHost(signal).then(allowSudo),
      connectedEngine: (signal) => clusters.engine(tools.connection.id, signal),
      knownManagers: () => nodeConnections.known(tools.connection.id).filter(({ manager }) => manager),
      findManagerWithLeader: (engine, signal) =>
        findManagerWithLeader({ connection: tools.connection, engine, nodeConnections, unlockKeys }, signal),
      otherConnections: (swarmId) => clusters.findOtherConnections(tools.connection.id, swarmId),
    })),
    handlers: { swarm: swarmHandlers({ ...stores, clusters, nodeConnections, audit: store.audit }) },
  }
}

/** A recovery must try sudo again, because a swarm without a leader has no node page with a connection test. */
function allowSudo(host: Host): Host {
  host.forgetSudoRefusal?.()
  return host
}
