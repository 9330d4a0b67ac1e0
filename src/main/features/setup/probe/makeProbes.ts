// The set-up's probes, over real machines.
import { reachAll } from '../../nodes/index.ts'
import { acrossMachines } from './across.ts'
import { lookAtMachine } from './machine/lookAtMachine.ts'
import type { Probes } from './probes.ts'

export interface ProbeDeps {
  /** This machine's clock, milliseconds since 1970, against which the others' are measured. */
  readonly now: () => number
}

export const probes = (deps: ProbeDeps): Probes => ({
  machine: (about, signal) => lookAtMachine(about, deps.now, signal),
  across: acrossMachines,
  reach: reachAll,
})
