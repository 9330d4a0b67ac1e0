// What a node's reader answers: counters and levels as the kernel or the engine keeps them. Figures come of two readings.
import type { AppError } from '../../../shared/errors.ts'

/** Time that was used, of all there was; in any unit. */
export interface Share {
  readonly used: number
  readonly of: number
}

export interface MachineCounters {
  readonly cpu: Share | null
  readonly perCore: readonly Share[]
  readonly cores: number
  readonly load: readonly [number, number, number] | null
  readonly memoryUsed: number | null
  readonly memoryTotal: number | null
  readonly swapUsed: number | null
  readonly swapTotal: number | null
  readonly diskUsed: number | null
  readonly diskTotal: number | null
  readonly networkReceived: number | null
  readonly networkSent: number | null
  readonly pressure: { readonly cpu: number; readonly memory: number; readonly io: number } | null
  readonly uptimeSeconds: number | null
}

/** Of the container of one task. */
export interface TaskCounters {
  readonly taskId: string
  readonly serviceId: string
  /** As that of the reading; its own where the containers are asked one after another. */
  readonly clock: number
  readonly cpuSeconds: number | null
  /** Periods in which its CPU limit held it back, of all in which it ran. */
  readonly throttled: Share | null
  readonly memoryUsed: number | null
  readonly memoryLimit: number | null
  readonly oomKills: number | null
  readonly diskRead: number | null
  readonly diskWritten: number | null
  readonly networkReceived: number | null
  readonly networkSent: number | null
}

export interface Reading {
  /** Milliseconds since 1970, here: clocks of nodes differ. */
  readonly at: number
  /** Seconds on a clock that never jumps: counters are divided by what passed on it. */
  readonly clock: number
  readonly machine: MachineCounters
  /** Read once, and best made only then: what a promise hands on is collected late, which a large swarm pays for. */
  readonly tasks: Iterable<TaskCounters>
  /** Why some of it cannot be told. */
  readonly lacking: AppError | null
}
