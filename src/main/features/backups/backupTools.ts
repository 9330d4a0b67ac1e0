import type { ActionTools } from '../../core/actions/tools.ts'
import type { ScopedBackups } from './backupTypes.ts'

export interface BackupTools extends ActionTools {
  readonly copies: ScopedBackups
}
