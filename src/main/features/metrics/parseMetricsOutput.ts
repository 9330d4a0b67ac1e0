// Parses one response of the reader script. See metricsScript.ts for the format.
import { getDiskPercent } from '#shared/state/diskPercent.ts'
import type { HostCounters, Reading, TimeUsage, TaskCounters } from './counters.ts'
import type { TaskContainer } from './nodeMetricsReader.ts'

/** Returns the key that identifies a container's line in the script output. */
type KeyOf = (container: TaskContainer) => string | number | undefined

type DiskCounters = Pick<HostCounters, 'diskUsed' | 'diskTotal' | 'inodePercent' | 'diskPath' | 'dataDisk'>

function toDiskCounters([total, free, inodes, freeInodes]: ReadonlyArray<
  number | null
>): DiskCounters | null {
  if (!total || typeof free !== 'number') return null
  const space = { diskUsed: (total - free) * 1024, diskTotal: total * 1024 }
  // Some file systems, such as Btrfs, have no limit, and report 0 inodes.
  if (!inodes || typeof freeInodes !== 'number' || freeInodes > inodes) return space
  return { ...space, inodePercent: Math.floor((100 * (inodes - freeInodes)) / inodes) }
}

const findFullest = (disks: ReadonlyArray<DiskCounters | null>): DiskCounters | undefined =>
  disks.filter((each) => each !== null).sort((a, b) => (getDiskPercent(b) ?? 0) - (getDiskPercent(a) ?? 0))[0]

export class ReaderOutput {
  /** Docker's disk, and then containerd's. An entry is null if that disk could not be measured. */
  readonly disks: Array<DiskCounters | null> = []
  readonly dataDisks: Array<DiskCounters | null> = []
  /** Whether the script could locate the containers' cgroups. */
  findsContainers = true
  readonly #lines = new Map<string, string>()

  /** Returns false once the response is complete. */
  addLine(line: string): boolean {
    const end = line.indexOf(' ')
    const key = end < 0 ? line : line.slice(0, end)
    if (key === '.') return false
    if (key === '?') this.findsContainers = false
    else this.#lines.set(key, line)
    if (key === 'd' || key === 'v') {
      const disk = toDiskCounters(this.#numbers(key))
      const disks = key === 'd' ? this.disks : this.dataDisks
      disks.push(disk && { ...disk, diskPath: /\/.*/.exec(line)?.[0] })
    }
    return true
  }

  /** The fullest disk. Null if Docker's own disk is unknown, because the other one says nothing about it. */
  get disk(): DiskCounters | null {
    const [data = null, images = null] = this.disks
    const dataDisk = findFullest(this.dataDisks)
    return data && { ...(findFullest([data, images]) ?? data), ...(dataDisk && { dataDisk }) }
  }

  /** @param disk the most recent disk usage, which may be from an earlier response */
  reading(
    at: number,
    disk: ReaderOutput['disk'],
    keyOf: KeyOf,
    containers: readonly TaskContainer[],
  ): Omit<Reading, 'partialError'> {
    const [uptime = null, ...load] = this.#numbers('t')
    const clock = uptime ?? at / 1000
    return {
      at,
      clock,
      machine: this.#machine(uptime, load, disk),
      tasks: this.#tasks(clock, keyOf, containers),
    }
  }

  *#tasks(clock: number, keyOf: KeyOf, containers: readonly TaskContainer[]): Iterable<TaskCounters> {
    for (const container of containers) {
      const numbers = this.#numbers(String(keyOf(container)))
      // Skip a container without counters. Either it has exited, or it started after this reading.
      if (numbers.length < 10) continue
      const [cpu, memoryUsed, memoryLimit, periods, throttled, ooms, read, written, received, sent] = numbers
      yield {
        taskId: container.id,
        serviceId: container.serviceId,
        clock,
        cpuSeconds: typeof cpu === 'number' ? cpu / 1e6 : null,
        throttled: toUsage(throttled, periods),
        memoryUsed: memoryUsed ?? null,
        memoryLimit: memoryLimit ?? null,
        oomKills: ooms ?? null,
        diskRead: read ?? null,
        diskWritten: written ?? null,
        networkReceived: received ?? null,
        networkSent: sent ?? null,
      }
    }
    this.#lines.clear()
  }

  #machine(
    uptimeSeconds: number | null,
    [one, five, fifteen]: ReadonlyArray<number | null>,
    disk: ReaderOutput['disk'],
  ): HostCounters {
    const ticks = this.#numbers('c')
    const usages = ticks.flatMap((used, at) => (at % 2 === 0 ? (toUsage(used, ticks[at + 1]) ?? []) : []))
    const [cpu = null, ...perCore] = usages
    const [total, available, swapTotal, swapFree] = this.#numbers('m').map(bytes)
    const [networkReceived = null, networkSent = null] = this.#numbers('n')
    const [cpuPressure, memoryPressure, ioPressure] = this.#numbers('p')
    const isKnown = (value: number | null | undefined): value is number => typeof value === 'number'
    return {
      cpu,
      perCore,
      cores: perCore.length,
      load: isKnown(one) && isKnown(five) && isKnown(fifteen) ? [one, five, fifteen] : null,
      memoryUsed: subtract(total, available),
      memoryTotal: total ?? null,
      swapUsed: subtract(swapTotal, swapFree),
      swapTotal: swapTotal ?? null,
      ...(disk ?? { diskUsed: null, diskTotal: null }),
      networkReceived,
      networkSent,
      pressure:
        isKnown(cpuPressure) && isKnown(memoryPressure) && isKnown(ioPressure)
          ? { cpu: cpuPressure, memory: memoryPressure, io: ioPressure }
          : null,
      uptimeSeconds,
    }
  }

  #numbers(key: string): Array<number | null> {
    const line = this.#lines.get(key) ?? ''
    const numbers: Array<number | null> = []
    for (let from = line.indexOf(' ') + 1; from > 0;) {
      const next = line.indexOf(' ', from) + 1
      const number = parseNumber(line, from, next > 0 ? next - 1 : line.length)
      numbers.push(Number.isFinite(number) ? number : null)
      from = next
    }
    return numbers
  }
}

const bytes = (kib: number | null): number | null => (kib === null ? null : kib * 1024)

const subtract = (all: number | null | undefined, free: number | null | undefined): number | null =>
  typeof all === 'number' && typeof free === 'number' ? all - free : null

const toUsage = (used: number | null | undefined, of: number | null | undefined): TimeUsage | null =>
  typeof used === 'number' && typeof of === 'number' ? { used, of } : null

/** Like `parseFloat`, but creates no string for an integer. A large swarm reports a million of them at once. */
function parseNumber(line: string, from: number, to: number): number {
  let value = 0
  for (let index = from; index < to; index++) {
    const digit = line.charCodeAt(index) - 0x30
    value = digit >= 0 && digit <= 9 ? value * 10 + digit : NaN
  }
  return from < to && Number.isSafeInteger(value) ? value : parseFloat(line.slice(from, to))
}
