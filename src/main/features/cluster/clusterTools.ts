import type { ActionTools } from '../../core/actions/actionTools.ts'
import type { Engine } from '../../core/docker/engine.ts'
import type { Backups } from './backups/raftBackupStore.ts'
import type { BackupKeys, UnlockKeys } from './backups/unlockKeyStore.ts'

export interface ClusterTools extends ActionTools {
  readonly unlockKeys: UnlockKeys
  readonly backups: Backups
  readonly backupKeys: BackupKeys
  /** Finds another manager that reports a swarm leader, which shows that quorum exists. Takes up to 15 seconds. */
  findManagerWithLeader(engine: Engine, signal: AbortSignal): Promise<string | null>
  /**
   * Other saved connections whose last known swarm ID is `swarmId`. After a restore, two swarms can have the same ID.
   * `engine` is null for a connection that is not open.
   */
  otherConnections(swarmId: string): ReadonlyArray<{ readonly name: string; readonly engine: Engine | null }>
}
