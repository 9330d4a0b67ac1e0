import type { StackActionTools } from '../stacks/index.ts'
import type { ProjectBundle } from './projectBundle.ts'

export interface ProjectTools extends StackActionTools {
  /** Returns the files that `standalone.hold` collected under this ID. Throws AppError `input.invalid` if they have expired. */
  project(id: string): ProjectBundle
}
