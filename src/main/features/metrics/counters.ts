// Raw counters and gauges from a node's kernel or from Docker. Metrics are computed from two readings.
import type { AppError } from '#shared/errors.ts'
import type { NodeMetrics } from '#shared/model/metrics.ts'

/** `used` is the busy time and `of` is the total time. Any unit works, because only their ratio matters. */
export interface TimeUsage {
  readonly used: number
  readonly of: number
}

export interface HostCounters {
  readonly cpu: TimeUsage | null
  readonly perCore: readonly TimeUsage[]
  readonly cores: number
  readonly load: readonly [number, number, number] | null
  readonly memoryUsed: number | null
  readonly memoryTotal: number | null
  readonly swapUsed: number | null
  readonly swapTotal: number | null
  readonly diskUsed: number | null
  readonly diskTotal: number | null
  readonly inodePercent?: number
  readonly diskPath?: string | undefined
  readonly dataDisk?: NodeMetrics['dataDisk']
  readonly networkReceived: number | null
  readonly networkSent: number | null
  readonly pressure: { readonly cpu: number; readonly memory: number; readonly io: number } | null
  readonly uptimeSeconds: number | null
}

export interface TaskCounters {
  readonly taskId: string
  readonly serviceId: string
  /**
   * When this container's counters were read, in seconds. Differs from `Reading.clock` if containers are read
   * one after another.
   */
  readonly clock: number
  readonly cpuSeconds: number | null
  /** Counts CPU scheduler periods: `used` is the number of throttled periods, and `of` is the total. */
  readonly throttled: TimeUsage | null
  readonly memoryUsed: number | null
  readonly memoryLimit: number | null
  readonly oomKills: number | null
  readonly diskRead: number | null
  readonly diskWritten: number | null
  readonly networkReceived: number | null
  readonly networkSent: number | null
}

export interface Reading {
  /** Epoch milliseconds on this computer's clock, because the clocks of the nodes may disagree. */
  readonly at: number
  /** Seconds on a monotonic clock, for computing rates. */
  readonly clock: number
  readonly machine: HostCounters
  /**
   * Iterate only once, because this may be a generator. A generator avoids holding the counters of all tasks
   * in memory in a large swarm.
   */
  readonly tasks: Iterable<TaskCounters>
  /** The error that prevented some counters from being read, or null if the reading is complete. */
  readonly partialError: AppError | null
}
