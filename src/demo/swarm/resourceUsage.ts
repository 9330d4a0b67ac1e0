// Simulates the resource usage of containers and nodes, as the counters and gauges that the kernel reports.
// Container usage is computed from the current time, so all clients see the same values.
import { DAY_MS, GIB, MIB } from '#shared/util/unitSizes.ts'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import type { DemoNode, DemoTask } from '../swarmObjectSchemas.ts'
import { hash32 } from '../random.ts'
import { runsOutOfMemory } from '../tour.ts'
import type { Cluster } from './cluster.ts'

export interface ContainerLoad {
  readonly taskId: string
  readonly cpuSeconds: number
  /** The number of 100 ms CPU scheduler periods so far. `throttledPeriods` counts those that hit the CPU limit. */
  readonly periods: number
  readonly throttledPeriods: number
  readonly memoryUsed: number
  readonly memoryLimit: number | null
  readonly diskRead: number
  readonly diskWritten: number
  readonly networkReceived: number
  readonly networkSent: number
}

export interface MachineLoad {
  /** The cumulative busy time of each core. */
  readonly coreSeconds: readonly number[]
  readonly load: readonly [number, number, number]
  readonly memoryUsed: number
  readonly memoryTotal: number
  readonly swapUsed: number
  readonly swapTotal: number
  readonly diskUsed: number
  readonly diskTotal: number
  readonly networkReceived: number
  readonly networkSent: number
  /** Linux pressure stall information: the percentage of the last 10 s spent waiting for each resource. */
  readonly pressure: { readonly cpu: number; readonly memory: number; readonly io: number }
  readonly uptimeSeconds: number
}

/** A load multiplier that oscillates around 1 over time and is never negative. `sum` returns its integral. */
interface Wave {
  at(seconds: number): number
  sum(from: number, to: number): number
}

/** Each entry is a period in seconds and an amplitude. */
const slowWaves = [
  [1260, 0.22],
  [290, 0.17],
] as const
const fastWaves = [
  [53, 0.16],
  [17, 0.12],
] as const
/** The daily traffic cycle, which peaks in the afternoon (UTC). */
const dailyWave = { turn: 86_400, share: 0.28, shift: 3.6 }

/**
 * Simulates fluctuating load. All tasks of a service share the same slow trend, as with real traffic. Each
 * task adds its own short-term noise.
 */
function createWave(sharedSeed: string, taskSeed: string): Wave {
  const waves = [
    dailyWave,
    ...slowWaves.map(([turn, share], at) => ({ turn, share, shift: phaseOf(sharedSeed, at) })),
    ...fastWaves.map(([turn, share], at) => ({ turn, share, shift: phaseOf(taskSeed, at) })),
  ].map(({ turn, share, shift }) => ({ pace: (2 * Math.PI) / turn, share, shift }))
  const integral = (seconds: number): number =>
    waves.reduce(
      (sum, { pace, share, shift }) => sum - (share / pace) * Math.cos(pace * seconds + shift),
      seconds,
    )
  return {
    at: (seconds) => {
      let value = 1
      for (const { pace, share, shift } of waves) value += share * Math.sin(pace * seconds + shift)
      return value
    },
    sum: (from, to) => integral(to) - integral(from),
  }
}

const phaseOf = (text: string, salt: number): number => (hash32(text, salt) / 2 ** 32) * 2 * Math.PI

/** Average usage per task: CPU cores, memory in MiB, and network traffic in KiB/s. */
const USAGE_PROFILES: Readonly<Record<string, readonly [cores: number, mib: number, kib: number]>> = {
  shop_web: [0.34, 118, 420],
  shop_api: [0.62, 286, 260],
  shop_search: [1.1, 1480, 90],
  shop_checkout: [0.21, 150, 60],
  shop_cache: [0.09, 334, 310],
  edge_traefik: [0.16, 74, 900],
  files_nextcloud: [0.12, 270, 180],
  git_gitea: [0.06, 120, 30],
  auth_db: [0.74, 1260, 140],
  auth_keycloak: [0.38, 812, 45],
  'jobs_nightly-backup': [1.4, 190, 5200],
  monitoring_prometheus: [0.29, 940, 130],
  monitoring_grafana: [0.04, 132, 12],
  'monitoring_node-exporter': [0.01, 14, 6],
}

function getUsageProfile(name: string): readonly [number, number, number] {
  const found = USAGE_PROFILES[name]
  if (found) return found
  const spread = (salt: number): number => (hash32(name, salt) % 1000) / 1000
  return [0.01 + 0.15 * spread(1) ** 3, 30 + 300 * spread(2) ** 2, 4 + 200 * spread(3) ** 3]
}

interface Demand {
  readonly cores: number
  /**
   * A multiplier that varies over time. The usage at any moment is the average usage times this multiplier.
   */
  readonly wave: Wave
  readonly kib: number
  readonly mib: number
  readonly isThrottled: boolean
}

const demands = new WeakMap<DemoTask, Demand>()

function demandOf(name: string, task: DemoTask): Demand {
  const cached = demands.get(task)
  if (cached) return cached
  const [cores, usedMib, kib] = getUsageProfile(name)
  const maxCores = (0.7 * (task.spec.Resources?.Limits?.NanoCPUs ?? 0)) / 1e9
  const isThrottled = maxCores > 0 && cores > maxCores
  const wave = createWave(name, task.id)
  const demand = {
    cores: isThrottled ? maxCores : cores,
    wave,
    kib,
    mib: usedMib,
    isThrottled,
  }
  demands.set(task, demand)
  return demand
}

const nameOf = (cluster: Cluster, { serviceId }: DemoTask): string =>
  cluster.services.get(serviceId)?.Spec.Name ?? serviceId

/**
 * Returns the task's memory usage in bytes at the time `at` (Unix seconds). If `at` is before the task
 * started, the result simulates the task that previously ran in the same slot.
 */
function memoryAt(name: string, task: DemoTask, at: number): number {
  const { wave, mib: averageMib } = demandOf(name, task)
  const limit = task.spec.Resources?.Limits?.MemoryBytes ?? 0
  const age = at - (task.startedMs ?? at * 1000) / 1000
  // shop_checkout simulates a memory leak that repeatedly ends in a crash.
  const cycle = ((age % 200) + 200) % 200
  const leaked = runsOutOfMemory(task) ? (0.5 + cycle / 420) * limit : null
  const warmUp = age < 0 ? 1 : 1 - 0.4 * Math.exp(-age / 40)
  const demandBytes = leaked ?? averageMib * MIB * (0.9 + 0.1 * wave.at(at)) * warmUp
  return Math.round(limit > 0 ? Math.min(demandBytes, limit * 0.99) : demandBytes)
}

export function containerLoad(cluster: Cluster, task: DemoTask): ContainerLoad {
  const name = nameOf(cluster, task)
  const { cores, wave, kib, isThrottled } = demandOf(name, task)
  const limit = task.spec.Resources?.Limits?.MemoryBytes ?? 0
  const now = cluster.clock.now() / 1000
  const startedAt = (task.startedMs ?? cluster.clock.now()) / 1000
  const weightedSeconds = wave.sum(startedAt, now)
  const periods = Math.floor((now - startedAt) * 10)
  return {
    taskId: task.id,
    cpuSeconds: cores * weightedSeconds,
    periods,
    throttledPeriods: isThrottled ? Math.floor(periods * 0.18) : 0,
    memoryUsed: memoryAt(name, task, now),
    memoryLimit: limit > 0 ? limit : null,
    diskRead: Math.round(kib * 110 * weightedSeconds),
    diskWritten: Math.round(kib * 240 * weightedSeconds),
    networkReceived: Math.round(kib * 1024 * weightedSeconds),
    networkSent: Math.round(kib * 1650 * weightedSeconds),
  }
}

/**
 * Running totals for a node. Each sample adds to them, so that the node's counters do not drop when a
 * container exits.
 */
interface NodeCounters {
  at: number
  readonly coreSeconds: number[]
  received: number
  sent: number
}
const nodeCounters = new WeakMap<DemoNode, NodeCounters>()

interface NodeUsage {
  readonly cores: number
  readonly busyCores: number
  /** The fraction of total CPU capacity in use. */
  readonly busy: number
  readonly overhead: number
  /** Bytes received per second. */
  readonly bytes: number
  readonly memoryUsed: number
  readonly diskUsed: number
  readonly diskTotal: number
}

interface TaskUsage {
  readonly cores: number
  readonly memory: number
  /** Bytes received per second. */
  readonly bytes: number
}

function taskUsageAt(name: string, task: DemoTask, at: number): TaskUsage {
  const { cores, wave, kib } = demandOf(name, task)
  const loadFactor = wave.at(at)
  return { cores: cores * loadFactor, memory: memoryAt(name, task, at), bytes: kib * 1024 * loadFactor }
}

/** The usage of a node's tasks plus system overhead. `at` is in Unix seconds. */
function nodeUsageAt(node: DemoNode, uses: readonly TaskUsage[], at: number): NodeUsage {
  const { NanoCPUs, MemoryBytes } = node.Description.Resources
  const cores = Math.max(1, Math.round(NanoCPUs / 1e9))
  const overhead = createWave(node.ID, node.ID).at(at)
  const busyCores = sum(uses.map((use) => use.cores)) + 0.03 * cores * overhead
  const inUse = sum(uses.map((use) => use.memory))
  const diskTotal = (80 + 40 * (hash32(node.ID, 3) % 5)) * GIB
  const filled = 0.34 + 0.5 * ((hash32(node.ID, 4) % 100) / 100)
  return {
    cores,
    busyCores,
    busy: Math.min(0.98, busyCores / cores),
    overhead,
    bytes: sum(uses.map((use) => use.bytes)),
    memoryUsed: Math.round(Math.min(inUse + 0.06 * MemoryBytes, 0.97 * MemoryBytes)),
    // Simulates log files that grow steadily and are deleted once a week.
    diskUsed: Math.round(diskTotal * filled + (at % 604_800) * 9000),
    diskTotal,
  }
}

export function machineLoad(cluster: Cluster, node: DemoNode, running: readonly DemoTask[]): MachineLoad {
  const now = cluster.clock.now() / 1000
  const uses = running.map((task) => taskUsageAt(nameOf(cluster, task), task, now))
  const { cores, busyCores, busy, overhead, bytes, ...levels } = nodeUsageAt(node, uses, now)
  const total = nodeCounters.get(node) ?? {
    at: now,
    coreSeconds: Array.from({ length: cores }, () => 0),
    received: 0,
    sent: 0,
  }
  const elapsedSeconds = now - total.at
  total.at = now
  for (const at of total.coreSeconds.keys()) {
    const share = Math.min(1, busy * createWave(node.ID, `${node.ID}${at}`).at(now))
    total.coreSeconds[at] = (total.coreSeconds[at] ?? 0) + elapsedSeconds * share
  }
  total.received += elapsedSeconds * bytes
  total.sent += elapsedSeconds * bytes * 1.6
  nodeCounters.set(node, total)
  return {
    ...levels,
    coreSeconds: [...total.coreSeconds],
    load: [busyCores * 1.1, busyCores * 1.05, busyCores],
    memoryTotal: node.Description.Resources.MemoryBytes,
    swapUsed: Math.round(0.02 * GIB),
    swapTotal: 2 * GIB,
    networkReceived: Math.round(total.received),
    networkSent: Math.round(total.sent),
    pressure: { cpu: 100 * busy ** 3, memory: 0, io: 2.4 * overhead * busy },
    uptimeSeconds: now - Date.parse(node.CreatedAt) / 1000,
  }
}

/** Simulated metrics history for the last month. */
export interface MetricsHistory {
  /** Epoch milliseconds. */
  readonly spans: ReadonlyArray<{ readonly from: number; readonly to: number }>
  readonly lines: ReadonlyArray<{
    readonly kind: 'node' | 'service' | 'task'
    readonly name: string
    /** For a service, the name of its stack. For a task, the name of its service. Empty for a node. */
    readonly owner: string
    readonly nodeId: string
    /**
     * One array of values per time span, in this order:
     * - Tasks: CPU percent and memory.
     * - Services: the same values as tasks, then bytes received and bytes sent.
     * - Nodes: the same values as services, then used disk space.
     */
    readonly values: ReadonlyArray<readonly number[]>
  }>
}

/**
 * Swarms with more running tasks than this get no metrics history. Such large swarms are used only for
 * benchmarks.
 */
const MAX_HISTORY_TASKS = 300

export function generateMetricsHistory(cluster: Cluster): MetricsHistory {
  const now = cluster.clock.now()
  const running = [...cluster.tasks.values()].filter(({ state }) => state === 'running')
  if (running.length > MAX_HISTORY_TASKS) return { spans: [], lines: [] }
  const minutes = (back: number, until: number, step: number): MetricsHistory['spans'] =>
    Array.from({ length: (back - until) / step }, (_, at) => {
      const from = now - (back - at * step) * 60_000
      return { from, to: from + step * 60_000 }
    })
  const spans = [...minutes(43_200, 1440, 120), ...minutes(1440, 60, 5), ...minutes(60, 0, 0.5)]
  const midpointSeconds = spans.map(({ from, to }) => (from + to) / 2000)
  const uses = new Map(
    running.map((task) => {
      const name = nameOf(cluster, task)
      return [task, midpointSeconds.map((at) => taskUsageAt(name, task, at))] as const
    }),
  )
  const usesOf = (owns: (task: DemoTask) => boolean): ReadonlyArray<readonly TaskUsage[]> => {
    const taskUsages = [...uses].flatMap(([task, all]) => (owns(task) ? [all] : []))
    return midpointSeconds.map((_, at) => taskUsages.flatMap((all) => all[at] ?? []))
  }
  const nodes = [...cluster.nodes.values()].map((node): MetricsHistory['lines'][number] => {
    const values = usesOf(({ nodeId }) => nodeId === node.ID).map((taskUsages, at) => {
      const { busy, memoryUsed, bytes, diskUsed } = nodeUsageAt(node, taskUsages, midpointSeconds[at] ?? 0)
      return [busy * 100, memoryUsed, bytes, bytes * 1.6, diskUsed].map(Math.round)
    })
    return { kind: 'node', name: node.ID, owner: '', nodeId: '', values }
  })
  const services = [...cluster.services.values()].map(({ ID, Spec }): MetricsHistory['lines'][number] => {
    const values = usesOf(({ serviceId }) => serviceId === ID).map((taskUsages) => {
      const bytes = sum(taskUsages.map((use) => use.bytes))
      return [
        sum(taskUsages.map((use) => use.cores)) * 100,
        sum(taskUsages.map((use) => use.memory)),
        bytes,
        bytes * 1.6,
      ].map(Math.round)
    })
    const owner = Spec.Labels[STACK_LABEL] ?? ''
    return { kind: 'service', name: Spec.Name, owner, nodeId: '', values }
  })
  const tasks = [...uses].map(([task, all]): MetricsHistory['lines'][number] => {
    const service = nameOf(cluster, task)
    const slot = task.slot ?? cluster.nodes.get(task.nodeId ?? '')?.Description.Hostname ?? ''
    const values = all.map(({ cores, memory }) => [Math.round(cores * 100), memory])
    return { kind: 'task', name: `${service}.${slot}`, owner: service, nodeId: task.nodeId ?? '', values }
  })
  // Before that month, nodes have one peak per day. It repeats the peak of a later day, with less load.
  const today = now - (now % DAY_MS)
  const days = Array.from({ length: 335 }, (_, at) => ({
    from: today - (365 - at) * DAY_MS,
    to: today - (364 - at) * DAY_MS,
  }))
  const withPeaks = nodes.map(({ values, ...key }) => {
    const peaks = days.map((_, at) => {
      const day = values.slice((at % 28) * 12, (at % 28) * 12 + 12)
      const growth = 0.65 + (0.35 * at) / days.length
      return (day[0] ?? []).map((__, index) =>
        Math.round(growth * Math.max(...day.map((each) => each[index] ?? 0))),
      )
    })
    return { ...key, values: [...values, ...peaks] }
  })
  // Omit services without running tasks, such as finished jobs.
  return {
    spans: [...spans, ...days],
    lines: [...withPeaks, ...services.filter(({ values }) => values[0]?.[1] !== 0), ...tasks],
  }
}

const sum = (numbers: readonly number[]): number => numbers.reduce((total, number) => total + number, 0)
