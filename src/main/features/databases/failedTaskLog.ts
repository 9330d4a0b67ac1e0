import { readTasks } from '#core/actions/readTasks.ts'
import type { Engine } from '#core/docker/engine.ts'
import { readLogTail } from '#core/logs/readLogTail.ts'

/** Returns the last lines of the most recently failed task, or none if no task failed. */
export async function readFailedTaskLog(
  engine: Engine,
  service: string,
  signal: AbortSignal,
): Promise<string[]> {
  const tasks = await readTasks(engine, { service: [service] }, signal)
  const [newest] = tasks
    .filter(({ phase }) => phase === 'failed')
    .toSorted((a, b) => (a.since > b.since ? -1 : 1))
  return newest === undefined ? [] : readLogTail(engine, { kind: 'task', id: newest.id }, 20, signal)
}
