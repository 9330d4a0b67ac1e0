// The metrics of one node's tasks, and their totals by service. They are stored in typed arrays, with NaN for
// unknown values, because 100,000 tasks would take 150 MB as objects.
import type { ServiceMetrics, TaskMetrics } from '#shared/model/metrics.ts'
import type { TaskCounters } from './counters.ts'
import { bytesPerSecond, percent, perSecond, rounded } from './nodeMetrics.ts'

/**
 * Column offsets in the typed array. Metrics that can be summed come first, followed by the other metrics.
 * The last columns hold the raw counters, which are needed to compute rates at the next reading.
 */
const column = {
  cpuPercent: 0,
  throttledPercent: 1,
  memoryUsed: 2,
  memoryLimit: 3,
  diskRead: 4,
  diskWrite: 5,
  networkIn: 6,
  networkOut: 7,
  oomKills: 8,
  clock: 9,
  cpuSeconds: 10,
  throttledPeriods: 11,
  periods: 12,
  bytesRead: 13,
  bytesWritten: 14,
  bytesReceived: 15,
  bytesSent: 16,
} as const
const ROW_WIDTH = Object.keys(column).length
const SUMMED_COLUMNS = column.oomKills
const GROW_BY_ROWS = 16

const nanToNull = (value = NaN): number | null => (Number.isNaN(value) ? null : value)

export class NodeTaskMetrics implements Iterable<TaskMetrics> {
  readonly nodeId: string
  #taskIds: string[] = []
  #serviceIds: string[] = []
  #rows = new Float64Array()

  constructor(nodeId: string) {
    this.nodeId = nodeId
  }

  /** Replaces the previous reading. Rates, such as CPU usage, are available only from the second reading on. */
  update(tasks: Iterable<TaskCounters>): this {
    const previousReading = { taskIds: this.#taskIds, rows: this.#rows.slice() }
    this.#taskIds = []
    this.#serviceIds = []
    let row = -1
    let previousRow = -1
    const previous = (index: number): number | null =>
      previousRow < 0 ? null : nanToNull(previousReading.rows[previousRow * ROW_WIDTH + index])
    const put = (index: number, value: number | null = null): void => {
      this.#rows[row * ROW_WIDTH + index] = value ?? NaN
    }
    const putBytes = (rate: number, counter: number, bytes: number | null, seconds: number): void => {
      put(rate, bytesPerSecond(previous(counter), bytes, seconds))
      put(counter, bytes)
    }
    for (const task of tasks) {
      row += 1
      if (row * ROW_WIDTH === this.#rows.length) this.#grow()
      // Tasks usually arrive in the same order as last time, so try the next row before searching.
      previousRow =
        previousReading.taskIds[previousRow + 1] === task.taskId
          ? previousRow + 1
          : previousReading.taskIds.indexOf(task.taskId)
      this.#taskIds.push(task.taskId)
      this.#serviceIds.push(task.serviceId)
      const seconds = task.clock - (previous(column.clock) ?? task.clock)
      const cores = perSecond(previous(column.cpuSeconds), task.cpuSeconds, seconds)
      const used = previous(column.throttledPeriods)
      const of = previous(column.periods)
      put(column.cpuPercent, cores === null ? null : rounded(cores * 100))
      put(
        column.throttledPercent,
        percent(used === null || of === null ? null : { used, of }, task.throttled),
      )
      put(column.memoryUsed, task.memoryUsed)
      put(column.memoryLimit, task.memoryLimit)
      put(column.oomKills, task.oomKills)
      put(column.clock, task.clock)
      put(column.cpuSeconds, task.cpuSeconds)
      put(column.throttledPeriods, task.throttled?.used)
      put(column.periods, task.throttled?.of)
      putBytes(column.diskRead, column.bytesRead, task.diskRead, seconds)
      putBytes(column.diskWrite, column.bytesWritten, task.diskWritten, seconds)
      putBytes(column.networkIn, column.bytesReceived, task.networkReceived, seconds)
      putBytes(column.networkOut, column.bytesSent, task.networkSent, seconds)
    }
    return this
  }

  *[Symbol.iterator](): Iterator<TaskMetrics> {
    for (let row = 0; row < this.#taskIds.length; row++) yield this.#toMetrics(row)
  }

  ofService(serviceId: string): TaskMetrics[] {
    if (!this.#serviceIds.includes(serviceId)) return []
    return this.#serviceIds.flatMap((each, row) => (each === serviceId ? this.#toMetrics(row) : []))
  }

  /** @param running the number of running tasks by service ID. Services that are not in this map are ignored. */
  static byService(
    nodes: readonly NodeTaskMetrics[],
    running: ReadonlyMap<string, number>,
  ): ServiceMetrics[] {
    const indexes = new Map([...running.keys()].map((id, index) => [id, index]))
    const measured = new Uint32Array(running.size)
    const sums = new Float64Array(running.size * SUMMED_COLUMNS)
    /** The number of tasks that contributed to each sum. */
    const counts = new Uint32Array(running.size * SUMMED_COLUMNS)
    for (const node of nodes)
      for (let row = 0; row < node.#serviceIds.length; row++) {
        const service = indexes.get(node.#serviceIds[row] ?? '')
        if (service === undefined) continue
        measured[service] = (measured[service] ?? 0) + 1
        for (let index = 0, sum = service * SUMMED_COLUMNS; index < SUMMED_COLUMNS; index++, sum++) {
          const value = node.#rows[row * ROW_WIDTH + index] ?? NaN
          if (Number.isNaN(value)) continue
          sums[sum] = (sums[sum] ?? 0) + value
          counts[sum] = (counts[sum] ?? 0) + 1
        }
      }
    return [...running].map(([serviceId, count], service) => {
      const tasks = measured[service] ?? 0
      const countOf = (index: number): number => counts[service * SUMMED_COLUMNS + index] ?? 0
      const total = (index: number, divisor = 1): number | null =>
        countOf(index) === 0 ? null : rounded((sums[service * SUMMED_COLUMNS + index] ?? 0) / divisor)
      return {
        serviceId,
        cpuPercent: total(column.cpuPercent),
        throttledPercent: total(column.throttledPercent, countOf(column.throttledPercent)),
        memoryUsed: total(column.memoryUsed),
        // If any task has no memory limit, the service has no limit either.
        memoryLimit: countOf(column.memoryLimit) < tasks ? null : total(column.memoryLimit),
        diskRead: total(column.diskRead),
        diskWrite: total(column.diskWrite),
        networkIn: total(column.networkIn),
        networkOut: total(column.networkOut),
        measured: tasks,
        running: Math.max(count, tasks),
      }
    })
  }

  #grow(): void {
    const rows = new Float64Array(this.#rows.length + GROW_BY_ROWS * ROW_WIDTH)
    rows.set(this.#rows)
    this.#rows = rows
  }

  #at(row: number, index: number): number | null {
    return nanToNull(this.#rows[row * ROW_WIDTH + index])
  }

  #toMetrics(row: number): TaskMetrics {
    return {
      taskId: this.#taskIds[row] ?? '',
      serviceId: this.#serviceIds[row] ?? '',
      nodeId: this.nodeId,
      cpuPercent: this.#at(row, column.cpuPercent),
      throttledPercent: this.#at(row, column.throttledPercent),
      memoryUsed: this.#at(row, column.memoryUsed),
      memoryLimit: this.#at(row, column.memoryLimit),
      diskRead: this.#at(row, column.diskRead),
      diskWrite: this.#at(row, column.diskWrite),
      networkIn: this.#at(row, column.networkIn),
      networkOut: this.#at(row, column.networkOut),
      oomKills: this.#at(row, column.oomKills),
    }
  }
}
