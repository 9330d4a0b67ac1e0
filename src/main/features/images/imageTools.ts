import type { ActionTools } from '../../core/actions/tools.ts'
import type { BuildContext } from './buildContext.ts'

export interface ImageTools extends ActionTools {
  /** The build context with this id from `builds.hold`. Errors: `input.invalid` if it has expired. */
  context(id: string): BuildContext
}
