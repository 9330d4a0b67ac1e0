import { probeServers } from '../../nodes/index.ts'
import { compareMachines } from './compareServers.ts'
import { inspectMachine } from './machine/inspectMachine.ts'
import type { Probes } from './probes.ts'

export interface ProbeDeps {
  /** This computer's time in milliseconds since the epoch. Server clocks are compared with it. */
  readonly now: () => number
}

export const createProbes = (deps: ProbeDeps): Probes => ({
  machine: (options, signal) => inspectMachine(options, deps.now, signal),
  compare: compareMachines,
  testPorts: probeServers,
})
