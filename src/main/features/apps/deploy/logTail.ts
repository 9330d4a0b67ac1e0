// Reads a service's recent log lines to report on its startup.
import { AppError } from '../../../../shared/errors.ts'
import { readTasks } from '../../../core/actions/readTasks.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import { openLog, type LogRequest } from '../../../core/logs/openLog.ts'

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

/** Returns the last lines of the most recently failed task, or none if no task failed. */
export async function readFailedTaskLog(
  engine: Engine,
  service: string,
  signal: AbortSignal,
): Promise<string[]> {
  const names = { service: () => undefined, nodeName: () => undefined }
  const tasks = await readTasks(engine, { service: [service] }, names, signal)
  const [newest] = tasks
    .filter(({ phase }) => phase === 'failed')
    .toSorted((a, b) => (a.since > b.since ? -1 : 1))
  return newest === undefined ? [] : readLogTail(engine, { kind: 'task', id: newest.id }, 20, signal)
}
