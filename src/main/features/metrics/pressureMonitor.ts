// Detects sustained resource pressure in successive metrics readings. Short peaks are ignored.
import { getDiskPercent, isLimitedByInodes, selectFullerDisk } from '#shared/state/diskPercent.ts'
import type { TaskMetrics } from '#shared/model/metrics.ts'
import { MINUTE_MS } from '#shared/util/unitSizes.ts'
import type { DiskDetails } from '#core/state/health/fullDisk.ts'
import type { ResourcePressure } from '#core/state/health/resourcePressure.ts'
import type { MetricsSnapshot } from './clusterCollector.ts'

interface Rule {
  /** The usage percentage at which the condition starts. */
  readonly raiseAt: number
  /** The condition ends below this percentage. It is lower than `raiseAt` to prevent flapping. */
  readonly clearBelow: number
  readonly minDurationMs: number
}
export const PRESSURE_RULES: Record<
  Extract<ResourcePressure['kind'], 'diskFull' | 'memoryFull' | 'memoryNearLimit' | 'throttled'>,
  Rule
> = {
  diskFull: { raiseAt: 90, clearBelow: 88, minDurationMs: 0 },
  memoryFull: { raiseAt: 95, clearBelow: 92, minDurationMs: 2 * MINUTE_MS },
  memoryNearLimit: { raiseAt: 95, clearBelow: 90, minDurationMs: 2 * MINUTE_MS },
  throttled: { raiseAt: 25, clearBelow: 15, minDurationMs: 5 * MINUTE_MS },
}
/** How long an out-of-memory kill is shown as a health problem after it happens. */
export const OOM_REPORT_MS = 15 * MINUTE_MS

export class PressureMonitor {
  /** When each condition started, by kind and id. */
  readonly #startTimes = new Map<string, number>()
  /** OOM kill counts by task id. Tasks without kills are omitted. */
  #killCounts: ReadonlyMap<string, number> = new Map()
  /** The nodes whose tasks were included in the previous reading. */
  #previousNodeIds: ReadonlySet<string> = new Set()
  #recentKills: {
    readonly serviceId: string
    readonly at: number
    readonly count: number
    readonly memoryLimit: number | undefined
  }[] = []

  /** Processes a reading, and returns the problems (such as low memory) that have lasted long enough to report. */
  update({ at, nodes, tasks }: Pick<MetricsSnapshot, 'at' | 'nodes' | 'tasks'>): ResourcePressure[] {
    const now = Date.parse(at)
    const found: ResourcePressure[] = []
    const seen = new Set<string>()
    const check = (
      kind: keyof typeof PRESSURE_RULES,
      id: string,
      amount: number,
      left = 0,
      details: DiskDetails = {},
    ): void => {
      const key = `${kind} ${id}`
      const { raiseAt, clearBelow, minDurationMs } = PRESSURE_RULES[kind]
      if (amount < (this.#startTimes.has(key) ? clearBelow : raiseAt)) return
      seen.add(key)
      const since = this.#startTimes.get(key) ?? now
      this.#startTimes.set(key, since)
      if (now - since >= minDurationMs) found.push({ kind, id, amount: Math.floor(amount), left, ...details })
    }
    for (const node of nodes) {
      const { nodeId, memoryUsed, memoryTotal } = node
      const disk = selectFullerDisk(node)
      check('diskFull', nodeId, getDiskPercent(disk) ?? 0, left(disk.diskUsed, disk.diskTotal), {
        usedBytes: disk.diskUsed ?? 0,
        path: disk.diskPath,
        ...(isLimitedByInodes(disk) && { lacksInodes: true }),
        ...(disk === node.dataDisk && { isDataDisk: true }),
      })
      check('memoryFull', nodeId, percentUsed(memoryUsed, memoryTotal), left(memoryUsed, memoryTotal))
    }
    const worst = { memoryNearLimit: new Map<string, number>(), throttled: new Map<string, number>() }
    const trackMax = (kind: keyof typeof worst, id: string, amount: number): void => {
      // Return early for speed, because most tasks are far below the threshold.
      if (amount < PRESSURE_RULES[kind].clearBelow) return
      worst[kind].set(id, Math.max(amount, worst[kind].get(id) ?? 0))
    }
    const tasksWithKills: TaskMetrics[] = []
    const readNodeIds = new Set<string>()
    for (const task of tasks) {
      const { serviceId, memoryUsed, memoryLimit, throttledPercent } = task
      readNodeIds.add(task.nodeId)
      if ((task.oomKills ?? 0) > 0) tasksWithKills.push(task)
      trackMax('memoryNearLimit', serviceId, percentUsed(memoryUsed, memoryLimit))
      trackMax('throttled', serviceId, throttledPercent ?? 0)
    }
    for (const kind of ['memoryNearLimit', 'throttled'] as const)
      for (const [serviceId, amount] of worst[kind]) check(kind, serviceId, amount)
    for (const key of this.#startTimes.keys()) if (!seen.has(key)) this.#startTimes.delete(key)
    return [...found, ...this.#updateOomKills(tasksWithKills, readNodeIds, now)]
  }

  /**
   * Records an OOM kill of a task's main process. Polling cannot detect such a kill, because the container
   * exits. `at` is in epoch milliseconds.
   */
  recordOomKill(serviceId: string, at: number, memoryLimit?: number): void {
    this.#recentKills.push({ serviceId, at, count: 1, memoryLimit })
  }

  /** Records the OOM kills since the previous reading, and returns the recent kills of each service. */
  #updateOomKills(
    tasks: readonly TaskMetrics[],
    readNodeIds: ReadonlySet<string>,
    now: number,
  ): ResourcePressure[] {
    const kills = new Map<string, number>()
    for (const { taskId, serviceId, nodeId, oomKills, memoryLimit } of tasks) {
      if (oomKills === null) continue
      kills.set(taskId, oomKills)
      const count = oomKills - (this.#killCounts.get(taskId) ?? 0)
      // Ignore kills in a node's first reading, because they may have happened long ago.
      if (count > 0 && this.#previousNodeIds.has(nodeId))
        this.#recentKills.push({ serviceId, at: now, count, memoryLimit: memoryLimit ?? undefined })
    }
    this.#killCounts = kills
    this.#previousNodeIds = readNodeIds
    this.#recentKills = this.#recentKills.filter((kill) => now - kill.at < OOM_REPORT_MS)
    return [...Map.groupBy(this.#recentKills, (kill) => kill.serviceId)].map(([id, kills]) => ({
      kind: 'outOfMemory' as const,
      id,
      amount: kills.reduce((sum, { count }) => sum + count, 0),
      left: 0,
      memoryLimit: kills.at(-1)?.memoryLimit,
    }))
  }
}

const percentUsed = (used: number | null, total: number | null): number =>
  used === null || !total ? 0 : (100 * used) / total
const left = (used: number | null, total: number | null): number => Math.max(0, (total ?? 0) - (used ?? 0))
