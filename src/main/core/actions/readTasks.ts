// Reads the tasks that an operation is waiting for. Requests are filtered, because the full list can be huge.
import type { Task } from '#shared/model/swarm/task.ts'
import type { Engine } from '../docker/engine.ts'
import { listTasks } from '../docker/api/services.ts'
import { NO_NAMES, normalizeTask, type TaskNames } from '../state/records/taskRecord.ts'

/** GET /tasks with these filters. `keep` is an additional client-side filter. */
export async function readTasks(
  engine: Engine,
  filters: Readonly<Record<string, readonly string[]>>,
  signal: AbortSignal,
  names: TaskNames = NO_NAMES,
  keep: (raw: unknown) => boolean = () => true,
): Promise<Task[]> {
  return (await listTasks(engine, signal, { filters }))
    .filter(keep)
    .flatMap((each) => normalizeTask(each, names) ?? [])
}
