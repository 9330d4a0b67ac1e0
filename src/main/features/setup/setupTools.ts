import type { ActionTools } from '#core/actions/actionTools.ts'
import type { MachineSetup } from './setupRunner.ts'

export interface SetupTools extends ActionTools {
  /** Throws AppError `setup.notFound`. */
  setup(id: string): MachineSetup
}
