import type { ActionOf } from '#shared/actions/index.ts'
import type { ClusterDefinition } from '#shared/state/clusterDefinition.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import type { RuleTransfer } from '../automation/index.ts'
import type { AppTools } from '../apps/index.ts'
import type { BackupTools, StoredBackup } from '../backups/index.ts'
import type { VolumeRelocation } from '../storage/index.ts'
import type { RebuildJournal } from './rebuildJournal.ts'

export interface RebuildTools extends AppTools, BackupTools {
  /** Returns the saved progress of any unfinished restore on this cluster. */
  rebuildJournal(): RebuildJournal
  destinationNames(): readonly string[]
  /** Returns the backups that were found when each backup destination was last listed, newest first. */
  cachedBackups(): readonly StoredBackup[]
  /** Transfers the backup history of a volume to the volume that replaces it. */
  moveHistory(relocation: VolumeRelocation & { readonly restoredOn: string }): void
  readonly rules: Pick<RuleTransfer, 'find' | 'import'>
  /** Saves the backup's registry and Git credentials. Credentials that are already saved are kept. */
  adoptCredentials(saved: Pick<ClusterDefinition, 'registries' | 'gitServers'>): Promise<void>
}

export type RebuildAction = ActionOf<'cluster.rebuild'>

export interface RebuildContext extends ActionContext<RebuildTools> {
  /** Previews refresh every few seconds, so they use the cached list of backups instead of fetching it. */
  readonly isPreview?: boolean
}

export type PlanContext = Pick<RebuildContext, 'tools' | 'signal'>
