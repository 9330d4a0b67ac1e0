import type { ActionTools } from '../../core/actions/tools.ts'
import type { ScopedBackups } from './backupTypes.ts'
import type { DefinitionStore } from './definitions/definitionStore.ts'
import type { Settings, SettingsRequest } from './definitions/readSettings.ts'

export interface BackupTools extends ActionTools {
  readonly copies: ScopedBackups
  /** Covers all swarms, so an action that reads or removes a definition must set `isShared`. */
  readonly definitions: DefinitionStore
  readonly readSettings: (request: SettingsRequest) => Settings
}
