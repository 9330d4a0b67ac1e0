// The metrics of one node's tasks, and their totals by service. They are stored in typed arrays, with NaN for
// unknown values, because 100,000 tasks would take 150 MB as objects.
import type { ServiceFigures, TaskFigures } from '../../../shared/model/metrics.ts'
import type { TaskCounters } from './counters.ts'
import { bytesPerSecond, percent, perSecond, rounded } from './figures.ts'

/** Column offsets: the summable metrics, then the other metrics, then raw counters for the next reading. */
const place = {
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
const width = Object.keys(place).length
const summed = place.oomKills
const moreRows = 16

const known = (value = NaN): number | null => (Number.isNaN(value) ? null : value)

export class NodeTasks implements Iterable<TaskFigures> {
  readonly nodeId: string
  #taskIds: string[] = []
  #serviceIds: string[] = []
  #rows = new Float64Array()

  constructor(nodeId: string) {
    this.nodeId = nodeId
  }

  /** Replaces the previous reading. The first reading has gauges but no rates. */
  take(tasks: Iterable<TaskCounters>): this {
    const before = { taskIds: this.#taskIds, rows: this.#rows.slice() }
    this.#taskIds = []
    this.#serviceIds = []
    let row = -1
    let earlier = -1
    const was = (at: number): number | null => (earlier < 0 ? null : known(before.rows[earlier * width + at]))
    const put = (at: number, value: number | null = null): void => {
      this.#rows[row * width + at] = value ?? NaN
    }
    const putBytes = (rate: number, counter: number, bytes: number | null, seconds: number): void => {
      put(rate, bytesPerSecond(was(counter), bytes, seconds))
      put(counter, bytes)
    }
    for (const task of tasks) {
      row += 1
      if (row * width === this.#rows.length) this.#grow()
      // Tasks usually arrive in the same order as last time.
      earlier =
        before.taskIds[earlier + 1] === task.taskId ? earlier + 1 : before.taskIds.indexOf(task.taskId)
      this.#taskIds.push(task.taskId)
      this.#serviceIds.push(task.serviceId)
      const seconds = task.clock - (was(place.clock) ?? task.clock)
      const cores = perSecond(was(place.cpuSeconds), task.cpuSeconds, seconds)
      const used = was(place.throttledPeriods)
      const of = was(place.periods)
      put(place.cpuPercent, cores === null ? null : rounded(cores * 100))
      put(place.throttledPercent, percent(used === null || of === null ? null : { used, of }, task.throttled))
      put(place.memoryUsed, task.memoryUsed)
      put(place.memoryLimit, task.memoryLimit)
      put(place.oomKills, task.oomKills)
      put(place.clock, task.clock)
      put(place.cpuSeconds, task.cpuSeconds)
      put(place.throttledPeriods, task.throttled?.used)
      put(place.periods, task.throttled?.of)
      putBytes(place.diskRead, place.bytesRead, task.diskRead, seconds)
      putBytes(place.diskWrite, place.bytesWritten, task.diskWritten, seconds)
      putBytes(place.networkIn, place.bytesReceived, task.networkReceived, seconds)
      putBytes(place.networkOut, place.bytesSent, task.networkSent, seconds)
    }
    return this
  }

  *[Symbol.iterator](): Iterator<TaskFigures> {
    for (let row = 0; row < this.#taskIds.length; row++) yield this.#figures(row)
  }

  ofService(serviceId: string): TaskFigures[] {
    if (!this.#serviceIds.includes(serviceId)) return []
    return this.#serviceIds.flatMap((each, row) => (each === serviceId ? this.#figures(row) : []))
  }

  /** @param running running task counts by service id. Tasks of other services are ignored. */
  static byService(nodes: readonly NodeTasks[], running: ReadonlyMap<string, number>): ServiceFigures[] {
    const places = new Map([...running.keys()].map((id, at) => [id, at]))
    const measured = new Uint32Array(running.size)
    const sums = new Float64Array(running.size * summed)
    /** How many tasks are in each sum. */
    const counts = new Uint32Array(running.size * summed)
    for (const node of nodes)
      for (let row = 0; row < node.#serviceIds.length; row++) {
        const service = places.get(node.#serviceIds[row] ?? '')
        if (service === undefined) continue
        measured[service] = (measured[service] ?? 0) + 1
        for (let at = 0, sum = service * summed; at < summed; at++, sum++) {
          const value = node.#rows[row * width + at] ?? NaN
          if (Number.isNaN(value)) continue
          sums[sum] = (sums[sum] ?? 0) + value
          counts[sum] = (counts[sum] ?? 0) + 1
        }
      }
    return [...running].map(([serviceId, count], service) => {
      const tasks = measured[service] ?? 0
      const told = (at: number): number => counts[service * summed + at] ?? 0
      const total = (at: number, among = 1): number | null =>
        told(at) === 0 ? null : rounded((sums[service * summed + at] ?? 0) / among)
      return {
        serviceId,
        cpuPercent: total(place.cpuPercent),
        throttledPercent: total(place.throttledPercent, told(place.throttledPercent)),
        memoryUsed: total(place.memoryUsed),
        // One task without a limit leaves the service without one.
        memoryLimit: told(place.memoryLimit) < tasks ? null : total(place.memoryLimit),
        diskRead: total(place.diskRead),
        diskWrite: total(place.diskWrite),
        networkIn: total(place.networkIn),
        networkOut: total(place.networkOut),
        measured: tasks,
        running: Math.max(count, tasks),
      }
    })
  }

  #grow(): void {
    const rows = new Float64Array(this.#rows.length + moreRows * width)
    rows.set(this.#rows)
    this.#rows = rows
  }

  #at(row: number, at: number): number | null {
    return known(this.#rows[row * width + at])
  }

  #figures(row: number): TaskFigures {
    return {
      taskId: this.#taskIds[row] ?? '',
      serviceId: this.#serviceIds[row] ?? '',
      nodeId: this.nodeId,
      cpuPercent: this.#at(row, place.cpuPercent),
      throttledPercent: this.#at(row, place.throttledPercent),
      memoryUsed: this.#at(row, place.memoryUsed),
      memoryLimit: this.#at(row, place.memoryLimit),
      diskRead: this.#at(row, place.diskRead),
      diskWrite: this.#at(row, place.diskWrite),
      networkIn: this.#at(row, place.networkIn),
      networkOut: this.#at(row, place.networkOut),
      oomKills: this.#at(row, place.oomKills),
    }
  }
}
