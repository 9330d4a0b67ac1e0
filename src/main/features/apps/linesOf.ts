// What a service wrote, for whoever follows its start.
import { AppError } from '../../../shared/errors.ts'
import { readTasks } from '../../core/actions/readTasks.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { openLog, type LogRequest } from '../../core/logs/openLog.ts'

/** Milliseconds. */
const silenceMs = 10_000

/** The last `tail` lines of each task; none where the log cannot be read, as of a node that is away. */
export async function linesOf(
  engine: Engine,
  target: Pick<LogRequest, 'kind' | 'id'>,
  tail: number,
  signal: AbortSignal,
): Promise<string[]> {
  const request = { ...target, follow: false, tail, since: null, silence: silenceMs }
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

/** The end of what the newest task that failed said; empty where none did. */
export async function lastWords(engine: Engine, service: string, signal: AbortSignal): Promise<string[]> {
  const names = { service: () => undefined, nodeName: () => undefined }
  const tasks = await readTasks(engine, { service: [service] }, names, signal)
  const [newest] = tasks
    .filter(({ phase }) => phase === 'failed')
    .toSorted((a, b) => (a.since > b.since ? -1 : 1))
  return newest === undefined ? [] : linesOf(engine, { kind: 'task', id: newest.id }, 20, signal)
}
