import type { ActionTools } from '../../core/actions/tools.ts'
import type { Copies } from './copies.ts'

export interface BackupTools extends ActionTools {
  readonly copies: Copies
}
