import type { ActionTools } from '../../core/actions/tools.ts'
import type { ProjectBundle } from './projectBundle.ts'

export interface ProjectTools extends ActionTools {
  /** Takes the id returned by `standalone.hold`. Errors: `input.invalid` if it has expired. */
  project(id: string): ProjectBundle
}
