import type { ActionTools } from '../../core/actions/tools.ts'
import type { MachineSetup } from './setupRunner.ts'

export interface SetupTools extends ActionTools {
  /** Errors: `setup.notFound`. */
  setup(id: string): MachineSetup
}
