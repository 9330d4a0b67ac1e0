import type { ActionTools } from '../../core/actions/tools.ts'
import type { ScopedBackups } from './backupTypes.ts'
import type { DefinitionStore } from './definitions/definitionStore.ts'
import type { Settings, SettingsRequest } from './definitions/readSettings.ts'

export interface BackupTools extends ActionTools {
  readonly copies: ScopedBackups
  /**
   * Stores the cluster definitions of all swarms, not only this swarm. An action that reads or removes a
   * definition must therefore set `isShared`.
   */
  readonly definitions: DefinitionStore
  readonly readSettings: (request: SettingsRequest) => Settings
}
