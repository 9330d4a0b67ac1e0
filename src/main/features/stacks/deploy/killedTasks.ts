import { readTasks } from '#core/actions/readTasks.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { DesiredService } from '../model/desiredObjects.ts'

const KILLED = 137

/** Returns advice if the update of a project's service killed a task that had Docker's default time to stop. */
export async function describeKilledTasks(
  { name, spec, live, project }: DesiredService,
  engine: Engine,
  signal: AbortSignal,
): Promise<string | null> {
  if (!live || !project || typeof spec.TaskTemplate?.ContainerSpec?.StopGracePeriod === 'number') return null
  const tasks = await readTasks(engine, { service: [live.id], 'desired-state': ['shutdown'] }, signal).catch(
    () => [],
  )
  return tasks.some(
    ({ state, exitCode, version }) => state === 'shutdown' && exitCode === KILLED && version > live.version,
  )
    ? `The old task of ${name} was killed, because it did not stop within 10 seconds. If it needs longer, set stop_grace_period.`
    : null
}
