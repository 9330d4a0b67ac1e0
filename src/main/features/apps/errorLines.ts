// How many error lines a service wrote in the last minute, as its log says.
import { logLevel } from '../../../shared/text/logLevel.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { readLogs } from '../../core/logs/logs.ts'

/** Of each task; one that writes more in a minute is counted by its last ones. */
const most = 5000

/** Null where its log cannot be read. */
export async function errorLines(
  engine: (signal: AbortSignal) => Promise<Engine>,
  serviceId: string,
  signal: AbortSignal,
): Promise<number | null> {
  const query = {
    target: { kind: 'service' as const, id: serviceId },
    follow: false,
    tail: most,
    since: '1m',
  }
  let count = 0
  try {
    for await (const item of readLogs(engine, query, signal)) {
      if (item.kind === 'unreadable') return null
      if (item.kind === 'lines') count += item.lines.filter(({ text }) => logLevel(text) === 'error').length
    }
  } catch {
    return null
  }
  return signal.aborted ? null : count
}
