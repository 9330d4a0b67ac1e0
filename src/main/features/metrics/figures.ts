// Computes node metrics from two readings. A counter that decreased was reset, so it yields no rate.
import type { NodeFigures } from '../../../shared/model/metrics.ts'
import type { Reading, Share } from './counters.ts'

/** `before` is null for the first reading, which has gauges but no rates. */
export interface Span {
  readonly before: Omit<Reading, 'tasks'> | null
  readonly now: Omit<Reading, 'tasks'>
}

export function nodeFiguresOf(nodeId: string, { before, now }: Span): NodeFigures {
  const { machine } = now
  const was = before?.machine ?? null
  const a = (counter: 'networkReceived' | 'networkSent'): number | null =>
    bytesPerSecond(was?.[counter] ?? null, machine[counter], before === null ? 0 : now.clock - before.clock)
  return {
    nodeId,
    at: new Date(now.at).toISOString(),
    cpuPercent: percent(was?.cpu, machine.cpu),
    perCore: machine.perCore.flatMap((core, at) => percent(was?.perCore[at], core) ?? []),
    cores: machine.cores,
    load: machine.load === null ? null : [...machine.load],
    memoryUsed: machine.memoryUsed,
    memoryTotal: machine.memoryTotal,
    swapUsed: machine.swapUsed,
    swapTotal: machine.swapTotal,
    diskUsed: machine.diskUsed,
    diskTotal: machine.diskTotal,
    networkIn: a('networkReceived'),
    networkOut: a('networkSent'),
    pressure: machine.pressure,
    uptimeSeconds: machine.uptimeSeconds,
  }
}

export function perSecond(was: number | null, is: number | null, seconds: number): number | null {
  if (was === null || is === null || is < was || seconds <= 0) return null
  return (is - was) / seconds
}

export function percent(was: Share | null | undefined, is: Share | null): number | null {
  if (!was || is === null || is.of < was.of || is.used < was.used) return null
  // Nothing ran, so nothing was used or throttled.
  if (is.of === was.of) return 0
  return rounded(Math.min(100, (100 * (is.used - was.used)) / (is.of - was.of)))
}

export function bytesPerSecond(was: number | null, is: number | null, seconds: number): number | null {
  const rate = perSecond(was, is, seconds)
  return rate === null ? null : Math.round(rate)
}

/** Two decimals are enough, and keep the payload small with 10,000 services. */
export const rounded = (value: number): number => Math.round(value * 100) / 100
