import { reachAll } from '../../nodes/index.ts'
import { acrossMachines } from './across.ts'
import { lookAtMachine } from './machine/lookAtMachine.ts'
import type { Probes } from './probes.ts'

export interface ProbeDeps {
  /** This computer's time in milliseconds since the epoch. Server clocks are compared with it. */
  readonly now: () => number
}

export const probes = (deps: ProbeDeps): Probes => ({
  machine: (about, signal) => lookAtMachine(about, deps.now, signal),
  across: acrossMachines,
  reach: reachAll,
})
