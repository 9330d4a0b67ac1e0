// The simulated swarm: its state, orchestrator and clock. Independent of HTTP.
import { Clock } from './clock.ts'
import type { DemoBuild } from './http/buildRoutes.ts'
import { seededRandom } from './random.ts'
import { demoIncidents, seedSwarm } from './seed/seed.ts'
import { Cluster } from './swarm/cluster.ts'
import { scheduleIncidents } from './swarm/incidents.ts'
import { Orchestrator } from './swarm/orchestrator.ts'

export interface SimulationOptions {
  readonly nodes: number
  readonly services: number
  /** Returns the hostname for a node number, starting at 1. Default: `demo-node1`, `demo-node2` and so on. */
  readonly hostname?: (number: number) => string
  /** The same seed gives the same swarm. */
  readonly seed?: number
  /** A multiplier: 2 runs the simulation twice as fast. */
  readonly speed?: number
  /** Whether random failures and job runs occur. Turn this off for deterministic tests. Default: true. */
  readonly randomEvents?: boolean
  /** See `tour.ts`. Default: false. */
  readonly isTour?: boolean
  /** Replaces the wait of each build. A rejection fails the build. */
  readonly onBuild?: ((build: DemoBuild) => Promise<unknown>) | undefined
  /** The time on the simulated clock when `startSimulation` returns, in epoch milliseconds. */
  readonly now: number
}

export interface Simulation extends Pick<SimulationOptions, 'onBuild'> {
  readonly cluster: Cluster
  readonly orchestrator: Orchestrator
  advance(now: number): void
}

/** The simulation starts this far in the past, so that the demo opens with a finished job and a crashed task. */
const WARM_UP_MS = 180_000

export function startSimulation(options: SimulationOptions): Simulation {
  const clock = new Clock(options.now - WARM_UP_MS, options.speed ?? 1)
  const cluster = new Cluster(clock, seededRandom(options.seed ?? 20))
  cluster.isTour = options.isTour ?? false
  seedSwarm(cluster, options)
  const orchestrator = new Orchestrator(cluster)
  for (const service of cluster.services.values()) orchestrator.reconcile(service)
  if (options.randomEvents ?? true) scheduleIncidents(cluster, orchestrator, demoIncidents)
  clock.advance(options.now)
  return { cluster, orchestrator, onBuild: options.onBuild, advance: (now) => clock.advance(now) }
}
