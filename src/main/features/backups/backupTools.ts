import type { ActionTools } from '#core/actions/actionTools.ts'
import type { ScopedBackups } from './backupTypes.ts'
import type { DefinitionStore } from './clusterDefinitions/definitionStore.ts'
import type { Settings, SettingsRequest } from './clusterDefinitions/readSettings.ts'
import type { RestorePlan } from './restore/restorePlan.ts'

export interface BackupTools extends ActionTools {
  readonly storedBackups: ScopedBackups
  /**
   * The cluster definitions (configuration backups) of every swarm. An action that reads or removes them must
   * set `isShared`, which requires the caller to have access to all clusters.
   */
  readonly definitions: DefinitionStore
  /** Tells health that the plan's services now have their data on the plan's node. */
  readonly recordRestore: (plan: RestorePlan) => void
  readonly readSettings: (request: SettingsRequest, signal: AbortSignal) => Promise<Settings>
}
