import type { ActionTools } from '../../core/actions/tools.ts'
import type { ScopedBackups } from './copies.ts'

export interface BackupTools extends ActionTools {
  readonly copies: ScopedBackups
}
