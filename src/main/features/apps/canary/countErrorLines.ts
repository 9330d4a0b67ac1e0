import { logLevel } from '#shared/text/logLevel.ts'
import type { Engine } from '#core/docker/engine.ts'
import { readLogs } from '#core/logs/readLogs.ts'

/** Limits how many of each task's most recent log lines are read. */
const MAX_LINES_PER_TASK = 5000

/**
 * Counts the error lines that a service logged in the last minute. Returns null if the log cannot be read.
 */
export async function countErrorLines(
  engine: (signal: AbortSignal) => Promise<Engine>,
  serviceId: string,
  signal: AbortSignal,
): Promise<number | null> {
  const query = {
    target: { kind: 'service' as const, id: serviceId },
    follow: false,
    tail: MAX_LINES_PER_TASK,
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
