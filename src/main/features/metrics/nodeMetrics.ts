// Computes node metrics from two readings. If a counter has decreased, it was reset, and its rate is null.
import type { NodeMetrics } from '#shared/model/metrics.ts'
import type { Reading, TimeUsage } from './counters.ts'

/** `before` is null for the first reading. Values such as memory usage are then available, but rates are not. */
export interface ReadingPair {
  readonly before: Omit<Reading, 'tasks'> | null
  readonly now: Omit<Reading, 'tasks'>
}

export function computeNodeMetrics(nodeId: string, { before, now }: ReadingPair): NodeMetrics {
  const { machine } = now
  const previous = before?.machine ?? null
  const rateOf = (counter: 'networkReceived' | 'networkSent'): number | null =>
    bytesPerSecond(
      previous?.[counter] ?? null,
      machine[counter],
      before === null ? 0 : now.clock - before.clock,
    )
  return {
    nodeId,
    at: new Date(now.at).toISOString(),
    cpuPercent: percent(previous?.cpu, machine.cpu),
    perCore: machine.perCore.flatMap((core, index) => percent(previous?.perCore[index], core) ?? []),
    cores: machine.cores,
    load: machine.load === null ? null : [...machine.load],
    memoryUsed: machine.memoryUsed,
    memoryTotal: machine.memoryTotal,
    swapUsed: machine.swapUsed,
    swapTotal: machine.swapTotal,
    diskUsed: machine.diskUsed,
    diskTotal: machine.diskTotal,
    inodePercent: machine.inodePercent,
    diskPath: machine.diskPath,
    dataDisk: machine.dataDisk,
    networkIn: rateOf('networkReceived'),
    networkOut: rateOf('networkSent'),
    pressure: machine.pressure,
    uptimeSeconds: machine.uptimeSeconds,
  }
}

export function perSecond(previous: number | null, current: number | null, seconds: number): number | null {
  if (previous === null || current === null || current < previous || seconds <= 0) return null
  return (current - previous) / seconds
}

export function percent(previous: TimeUsage | null | undefined, current: TimeUsage | null): number | null {
  if (!previous || current === null || current.of < previous.of || current.used < previous.used) return null
  // No CPU periods elapsed between the readings, so the usage is zero.
  if (current.of === previous.of) return 0
  return rounded(Math.min(100, (100 * (current.used - previous.used)) / (current.of - previous.of)))
}

export function bytesPerSecond(
  previous: number | null,
  current: number | null,
  seconds: number,
): number | null {
  const rate = perSecond(previous, current, seconds)
  return rate === null ? null : Math.round(rate)
}

/** Two decimals are enough, and keep the payload small with 10,000 services. */
export const rounded = (value: number): number => Math.round(value * 100) / 100
