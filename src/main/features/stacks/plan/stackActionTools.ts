import type { ActionTools } from '#core/actions/actionTools.ts'
import type { StackTools } from './stackTools.ts'

export interface StackActionTools extends ActionTools {
  readonly stacks: StackTools
}
