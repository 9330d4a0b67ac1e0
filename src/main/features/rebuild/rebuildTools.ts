import type { ActionOf } from '../../../shared/actions/index.ts'
import type { ClusterDefinition } from '../../../shared/model/clusterDefinition.ts'
import type { ActionContext } from '../../core/actions/defineAction.ts'
import type { RuleTransfer } from '../alwaysOn/index.ts'
import type { AppTools } from '../apps/index.ts'
import type { BackupTools, StoredBackup } from '../backups/index.ts'
import type { VolumeRelocation } from '../storage/index.ts'
import type { RebuildJournal } from './rebuildJournal.ts'

export interface RebuildTools extends AppTools, BackupTools {
  /** The journal of the connection's unfinished restore. */
  rebuildJournal(): RebuildJournal
  destinationNames(): readonly string[]
  /** The backups from the last listing of each destination, newest first. */
  cachedBackups(): readonly StoredBackup[]
  /** Assigns the earlier backups of a volume to its replacement. */
  moveHistory(relocation: VolumeRelocation): void
  readonly rules: Pick<RuleTransfer, 'find' | 'import'>
  /** Saves the credentials for servers that have none yet. */
  adoptCredentials(saved: Pick<ClusterDefinition, 'registries' | 'gitServers'>): Promise<void>
}

export type RebuildAction = ActionOf<'cluster.rebuild'>

export interface RebuildContext extends ActionContext<RebuildTools> {
  /** A preview repeats every few seconds, so it uses the cached list of backups. */
  readonly isPreview?: boolean
}
