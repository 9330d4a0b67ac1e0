import type { ActionTools } from '#core/actions/actionTools.ts'
import type { BuildContext } from './buildContext.ts'

export interface ImageTools extends ActionTools {
  /** Returns the build context that `builds.hold` stored under this ID. Throws AppError `input.invalid` if it has expired. */
  context(id: string): BuildContext
}
