// Cluster totals, computed from the cluster state.
import { isJob } from '#shared/model/swarm/service.ts'
import type { ClusterStatistics } from '#shared/state/cluster.ts'
import type { ClusterState } from './clusterState.ts'
import { memoize } from '#shared/util/memoize.ts'
import { stackNames } from './stacks.ts'

/** Tasks of job services are included in the task totals, but not in the replica totals. */
export const clusterStatistics = (state: ClusterState): ClusterStatistics => ({
  ...count(state.services, state.nodes, state.networks, state.taskStates),
  asOf: state.asOf ?? new Date(0).toISOString(),
})

const count = memoize(countAll)

function countAll(
  ...[serviceMap, nodeMap, networks, taskStates]: [
    ClusterState['services'],
    ClusterState['nodes'],
    ClusterState['networks'],
    ClusterState['taskStates'],
  ]
): Omit<ClusterStatistics, 'asOf'> {
  const nodes = [...nodeMap.values()]
  const services = [...serviceMap.values()]
  const longRunning = services.filter((service) => !isJob(service))
  const byState: Record<string, number> = {}
  for (const counts of taskStates.values()) {
    for (const [name, count] of Object.entries(counts)) byState[name] = (byState[name] ?? 0) + count
  }
  return {
    nodes: {
      total: nodes.length,
      ready: nodes.filter((node) => node.state === 'ready').length,
      down: nodes.filter((node) => node.state === 'down').length,
      managers: nodes.filter((node) => node.role === 'manager').length,
      workers: nodes.filter((node) => node.role === 'worker').length,
      active: nodes.filter((node) => node.availability === 'active').length,
      paused: nodes.filter((node) => node.availability === 'pause').length,
      drained: nodes.filter((node) => node.availability === 'drain').length,
    },
    services: {
      total: services.length,
      replicated: services.filter((service) => service.mode.kind === 'replicated').length,
      global: services.filter((service) => service.mode.kind === 'global').length,
      jobs: services.length - longRunning.length,
    },
    replicas: {
      desired: sum(longRunning.map((service) => service.desired)),
      running: sum(longRunning.map((service) => service.running)),
    },
    tasks: { total: sum(Object.values(byState)), byState },
    stacks: stackNames(services, [...networks.values()]).length,
    networks: networks.size,
    nanoCpus: sum(nodes.map((node) => node.nanoCpus)),
    memoryBytes: sum(nodes.map((node) => node.memoryBytes)),
  }
}

const sum = (numbers: readonly number[]): number => numbers.reduce((total, number) => total + number, 0)
