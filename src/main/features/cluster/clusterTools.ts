import type { ActionTools } from '../../core/actions/tools.ts'
import type { Engine } from '../../core/docker/engine.ts'
import type { Backups } from './backups/raftBackupStore.ts'
import type { BackupKeys, UnlockKeys } from './backups/unlockKeyStore.ts'

export interface ClusterTools extends ActionTools {
  readonly unlockKeys: UnlockKeys
  readonly backups: Backups
  readonly backupKeys: BackupKeys
  /** Finds another manager that sees a leader. Takes up to 15 seconds. */
  findManagerWithLeader(engine: Engine, signal: AbortSignal): Promise<string | null>
  /**
   * Other saved connections that last pointed to this swarm id, which two swarms can share after a restore. `engine` is null if
   * disconnected.
   */
  otherConnections(swarmId: string): ReadonlyArray<{ readonly name: string; readonly engine: Engine | null }>
}
