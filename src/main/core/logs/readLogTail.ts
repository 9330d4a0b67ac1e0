import { AppError } from '../../../shared/errors.ts'
import type { Engine } from '../docker/engine.ts'
import { openLog, type LogRequest } from './openLog.ts'

const IDLE_TIMEOUT_MS = 10_000

/**
 * Returns the last `tail` log lines of each task. Returns no lines if the log cannot be read, for example
 * because the node is down.
 */
export async function readLogTail(
  engine: Engine,
  target: Pick<LogRequest, 'kind' | 'id'>,
  tail: number,
  signal: AbortSignal,
): Promise<string[]> {
  const request = { ...target, follow: false, tail, since: null, silence: IDLE_TIMEOUT_MS }
  const lines: string[] = []
  try {
    const { batches } = await openLog(engine, request, signal)
    for await (const batch of batches) lines.push(...batch.map(({ text }) => text))
  } catch (error) {
    signal.throwIfAborted()
    if (!(error instanceof AppError)) throw error
  }
  return lines
}
