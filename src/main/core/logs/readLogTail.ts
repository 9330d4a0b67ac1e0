import { AppError } from '#shared/errors.ts'
import type { Engine } from '../docker/engine.ts'
import type { Line } from './lineReader.ts'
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
  const { lines, error } = await tryReadLogTail(engine, { ...target, tail }, signal)
  if (error !== null) signal.throwIfAborted()
  return lines.map(({ text }) => text)
}

/** If the read fails, returns the error and the lines that arrived before it. */
export async function tryReadLogTail(
  engine: Engine,
  target: Pick<LogRequest, 'kind' | 'id' | 'tail'> & { readonly silence?: number },
  signal: AbortSignal,
): Promise<{ lines: Line[]; error: AppError | null }> {
  const request = { follow: false, since: null, silence: IDLE_TIMEOUT_MS, ...target }
  const lines: Line[] = []
  try {
    for await (const batch of (await openLog(engine, request, signal)).batches) lines.push(...batch)
    return { lines, error: null }
  } catch (error) {
    if (!(error instanceof AppError)) throw error
    return { lines, error }
  }
}
