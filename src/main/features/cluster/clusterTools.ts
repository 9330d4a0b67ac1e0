import type { ActionTools } from '#core/actions/actionTools.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { KnownNode } from '#core/nodeConnections/nodeConnections.ts'
import type { Backups } from './raftBackups/raftBackupStore.ts'
import type { BackupKeys, UnlockKeys } from './raftBackups/unlockKeyStore.ts'

export interface ClusterTools extends ActionTools {
  readonly unlockKeys: UnlockKeys
  readonly backups: Backups
  readonly backupKeys: BackupKeys
  /** For actions with `needsEngine: false`. Throws if the cluster connection is down. */
  readonly connectedEngine: (signal: AbortSignal) => Promise<Engine>
  /** The managers last seen on this connection. Available without a cluster state. */
  readonly knownManagers: () => readonly KnownNode[]
  /** Finds another manager that reports a swarm leader, which shows that quorum exists. Takes up to 15 seconds. */
  findManagerWithLeader(engine: Engine, signal: AbortSignal): Promise<string | null>
  /**
   * Other saved connections whose last known swarm ID is `swarmId`. After a restore, two swarms can have the same ID.
   * `engine` is null for a connection that is not open.
   */
  otherConnections(swarmId: string): ReadonlyArray<{ readonly name: string; readonly engine: Engine | null }>
}
