import type { Handlers } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import type { Connection } from '#shared/model/connection.ts'
import type { Clusters } from '#core/state/clusters.ts'
import type { NodeConnections } from '#core/nodeConnections/nodeConnections.ts'
import { watchCertificates } from '#core/nodeConnections/watchCertificates.ts'
import { assertAddressCurrent } from './recovery/staleAddress.ts'
import { readRecovery } from './recovery/diagnoseQuorum.ts'
import { readServerAddresses } from '#core/hosts/serverAddresses.ts'
import { backupHandlers, type BackupHandlerDeps } from './raftBackups/backupHandlers.ts'
import { findKeySwarm, tryReadConnected } from './keys/findKeySwarm.ts'
import { forgetKey, saveCurrentKey, readUnlockKey } from './keys/unlockKey.ts'
import { joinTokenOf, readSwarmRole, readSwarmDetails } from './swarmDetails.ts'
import type { ClusterTools } from './clusterTools.ts'

export interface SwarmHandlerDeps
  extends Pick<ClusterTools, 'unlockKeys' | 'backups' | 'backupKeys'>, Pick<BackupHandlerDeps, 'audit'> {
  readonly clusters: Clusters
  readonly nodeConnections: NodeConnections
}

export function swarmHandlers(deps: SwarmHandlerDeps): Handlers['swarm'] {
  const { clusters, nodeConnections, unlockKeys, backups } = deps
  return {
    standing: async ({ connectionId }, { signal }) =>
      readSwarmRole(await clusters.engine(connectionId, signal), signal),
    addresses: async ({ connectionId }, { signal }) =>
      readServerAddresses(await nodeConnections.connectedHost(connectionId, signal), signal),
    details: async ({ connectionId }, { signal }) => {
      const [details, outdatedAddress] = await Promise.all([
        clusters.engine(connectionId, signal).then((engine) => readSwarmDetails(engine, unlockKeys, signal)),
        clusters.goneAddress(connectionId, signal),
      ])
      return { ...details, goneAddress: outdatedAddress }
    },
    joinToken: async ({ connectionId, role }, { signal }) => {
      assertSecretsAllowed(clusters.connection(connectionId), 'its join tokens are')
      assertAddressCurrent(await clusters.goneAddress(connectionId, signal))
      return joinTokenOf(await clusters.engine(connectionId, signal), role, signal)
    },
    unlockKey: async ({ connectionId }, { signal }) => {
      assertSecretsAllowed(clusters.connection(connectionId), 'its unlock key is')
      return { key: await readUnlockKey(await clusters.engine(connectionId, signal), signal) }
    },
    keepUnlockKey: async ({ connectionId, keep }, { signal }) =>
      keep
        ? saveCurrentKey(await clusters.engine(connectionId, signal), unlockKeys, signal)
        : forgetKey(unlockKeys, unlockKeys.lastSwarm(connectionId)),
    hasKeptUnlockKey: async ({ connectionId }, { signal }) => {
      const tools = {
        connection: clusters.connection(connectionId),
        unlockKeys,
        connectedEngine: (each: AbortSignal) => clusters.engine(connectionId, each),
        connectedHost: nodeConnections.pinConnectedHost(connectionId),
        knownManagers: () => nodeConnections.known(connectionId).filter(({ manager }) => manager),
      }
      const swarmId =
        unlockKeys.lastSwarm(connectionId) ??
        (await findKeySwarm(await tryReadConnected(tools, signal), tools, signal))
      return swarmId !== null && unlockKeys.current(swarmId) !== null
    },
    certificates: ({ connectionId }, { signal }) => {
      const engine = (requestSignal: AbortSignal) => clusters.engine(connectionId, requestSignal)
      return watchCertificates(connectionId, { engine, links: nodeConnections }, signal)
    },
    recovery: async ({ connectionId }, { signal }) => {
      const engine = await clusters.engine(connectionId, signal)
      const { id, name } = clusters.connection(connectionId)
      return readRecovery({ connection: { id, name }, engine, nodeConnections, unlockKeys, backups }, signal)
    },
    knownManagers: async ({ connectionId }) =>
      nodeConnections
        .known(connectionId)
        .filter(({ manager, connected }) => manager && connected !== true)
        .map(({ nodeId, hostname, address }) => ({ nodeId, name: hostname, address })),
    ...backupHandlers(deps),
  }
}

/**
 * Read-only connections must not reveal join tokens or the unlock key, because these give full control of the
 * swarm.
 */
function assertSecretsAllowed({ name, readOnly }: Connection, subject: string): void {
  if (readOnly)
    throw new AppError('connection.readOnly', `${name} is read-only, so ${subject} not available.`)
}
