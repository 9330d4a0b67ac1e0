// Serves container stats in Docker's format. Also serves the node counters that a real node provides in
// /proc.
import { DockerApiError } from '../dockerApiError.ts'
import {
  containerLoad,
  machineLoad,
  generateMetricsHistory,
  type ContainerLoad,
  type MachineLoad,
} from '../swarm/resourceUsage.ts'
import type { RouteContext, Route } from './router.ts'
import { listLocalTasks } from './volumeRoutes.ts'

export const statsRoutes: readonly Route[] = [
  { method: 'GET', path: '/containers/*/stats', handle: stats },
  // The routes below are not part of the Docker API. They exist only in the demo.
  {
    // Simulates a firewall problem: node 3 drops packets from node 5 until the blocked port is opened.
    method: 'GET',
    path: '/demo/network',
    handle: ({ simulation: { cluster } }) => {
      if (cluster.isTour) return { json: [] }
      const [, , third, , fifth] = cluster.nodeList
      const isBlocked = third !== undefined && fifth !== undefined && !cluster.openPorts.has(third.ID)
      return { json: isBlocked ? [{ from: fifth.ID, to: third.ID }] : [] }
    },
  },
  {
    method: 'GET',
    path: '/demo/openPort',
    handle: ({ simulation: { cluster }, localNode }) => {
      if (localNode !== undefined) cluster.openPorts.add(localNode.ID)
      return { json: {} }
    },
  },
  {
    // The node's /proc/self/mountinfo. Every node has a local disk, and an NFS share at /mnt/nfs.
    method: 'GET',
    path: '/demo/mounts',
    handle: () => ({
      json: ['22 1 8:1 / / rw - ext4 /dev/sda1 rw', '40 22 0:45 / /mnt/nfs rw - nfs4 nas:/export rw'],
    }),
  },
  {
    method: 'GET',
    path: '/demo/past',
    handle: ({ simulation: { cluster } }) => ({ json: generateMetricsHistory(cluster) }),
  },
  {
    // Returns the counters of all the node's containers in one response, which keeps large demos fast.
    method: 'GET',
    path: '/demo/counters',
    handle: ({ simulation: { cluster }, localNode }) => {
      if (localNode === undefined) throw new DockerApiError(404, 'there is no such node')
      const running = listLocalTasks(cluster, localNode).filter(({ state }) => state === 'running')
      const machine = machineLoad(cluster, localNode, running)
      const containers = running.map((task) => containerLoad(cluster, task))
      return { json: { machine, lines: counterLines(machine, containers) } }
    },
  },
]

/** Formats counters like the metrics script on a real node, except that container lines start with the task ID. */
function counterLines(machine: MachineLoad, containers: readonly ContainerLoad[]): string {
  const { uptimeSeconds: up, coreSeconds, pressure } = machine
  const kib = (total: number, usage: number): number[] =>
    [total, total - usage].map((n) => Math.round(n / 1024))
  const busySeconds = coreSeconds.reduce((sum, each) => sum + each, 0)
  return [
    ['t', up, ...machine.load],
    ['c', busySeconds, up * coreSeconds.length, ...coreSeconds.flatMap((usage) => [usage, up])],
    ['m', ...kib(machine.memoryTotal, machine.memoryUsed), ...kib(machine.swapTotal, machine.swapUsed)],
    ['n', machine.networkReceived, machine.networkSent],
    ['p', pressure.cpu, pressure.memory, pressure.io],
    ['d', ...kib(machine.diskTotal, machine.diskUsed)],
    ...containers.map((each) => [
      each.taskId,
      Math.round(each.cpuSeconds * 1e6),
      each.memoryUsed,
      each.memoryLimit ?? '-',
      each.periods,
      each.throttledPeriods,
      0,
      each.diskRead,
      each.diskWritten,
      each.networkReceived,
      each.networkSent,
    ]),
  ]
    .map((fields) => fields.join(' '))
    .join('\n')
}

/** Returns a single sample, as with `one-shot=true`. */
function stats({ simulation: { cluster }, localNode, params }: RouteContext): { json: object } {
  const [id = ''] = params
  const task = listLocalTasks(cluster, localNode).find(({ containerId }) => containerId?.startsWith(id))
  if (task === undefined) throw new DockerApiError(404, `No such container: ${id}`)
  const usage = containerLoad(cluster, task)
  const cores = (localNode?.Description.Resources.NanoCPUs ?? 0) / 1e9
  const emptyCpuStats = { cpu_usage: { total_usage: 0 }, throttling_data: {} }
  if (task.state !== 'running')
    return { json: { id: task.containerId, cpu_stats: emptyCpuStats, memory_stats: {} } }
  const cache = Math.round(usage.memoryUsed * 0.3)
  return {
    json: {
      id: task.containerId,
      read: cluster.clock.stamp(),
      preread: '0001-01-01T00:00:00Z',
      cpu_stats: {
        cpu_usage: { total_usage: Math.round(usage.cpuSeconds * 1e9) },
        system_cpu_usage: Math.round(cluster.clock.now() * cores * 1e6),
        online_cpus: cores,
        throttling_data: {
          periods: usage.periods,
          throttled_periods: usage.throttledPeriods,
          throttled_time: usage.throttledPeriods * 4e7,
        },
      },
      precpu_stats: emptyCpuStats,
      memory_stats: {
        usage: usage.memoryUsed + cache,
        stats: { inactive_file: cache },
        limit: usage.memoryLimit ?? localNode?.Description.Resources.MemoryBytes ?? 0,
      },
      blkio_stats: {
        io_service_bytes_recursive: [
          { major: 8, minor: 0, op: 'read', value: usage.diskRead },
          { major: 8, minor: 0, op: 'write', value: usage.diskWritten },
        ],
      },
      networks: { eth0: { rx_bytes: usage.networkReceived, tx_bytes: usage.networkSent } },
    },
  }
}
