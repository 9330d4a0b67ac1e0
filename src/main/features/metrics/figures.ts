// Figures of two readings of a node. A counter that went back began anew: no figure.
import type { NodeFigures } from '../../../shared/model/metrics.ts'
import type { Reading, Share } from './counters.ts'

/** Both ends of the time that figures are of; `before` is null for the first reading, which has levels only. */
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
  // Nothing ran, so nothing was used and nothing held back.
  if (is.of === was.of) return 0
  return rounded(Math.min(100, (100 * (is.used - was.used)) / (is.of - was.of)))
}

export function bytesPerSecond(was: number | null, is: number | null, seconds: number): number | null {
  const rate = perSecond(was, is, seconds)
  return rate === null ? null : Math.round(rate)
}

/** Finer than anybody reads it; ten thousand services are sent each time. */
export const rounded = (value: number): number => Math.round(value * 100) / 100
