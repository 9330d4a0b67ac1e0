import type { ActionTools } from '../../core/actions/tools.ts'
import type { Project } from './project.ts'

export interface ProjectTools extends ActionTools {
  /** A Compose project's files, by the id of standalone.hold. Errors: `input.invalid` if it has expired. */
  project(id: string): Project
}
