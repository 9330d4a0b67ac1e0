// Waits for a one-off task to start, and explains why it has ended.
import { AppError } from '#shared/errors.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import type { TemporaryService } from '#core/containers/temporaryService.ts'
import { isNotFound } from '#core/docker/notFound.ts'
import { waitUntil } from '#core/jobs/waitUntil.ts'
import { describeTaskFailure } from '#core/state/health/taskFailure.ts'
import { hasEnded } from '#core/state/taskPhase.ts'

const POLL_INTERVAL_MS = 200
/** How long the manager may take to learn that a container has stopped. */
const REPORT_TIMEOUT_MS = 3000

export async function waitForStart(
  job: TemporaryService,
  node: string,
  onStatus: (text: string) => void,
  signal: AbortSignal,
): Promise<Task> {
  const [task] = await waitUntil({
    read: () => job.readTasks(),
    isDone: ([each]) =>
      each !== undefined && (each.phase === 'running' || hasEnded(each.phase) || each.error !== null),
    onWait: ([each]) =>
      onStatus(`${each?.state === 'preparing' ? 'Preparing the image' : 'Starting a task'} on ${node}`),
    intervalMs: POLL_INTERVAL_MS,
    signal,
  })
  if (task?.phase === 'running') return task
  throw explainEnd(task, node)
}

export async function assertStillRunning(job: TemporaryService, node: string): Promise<void> {
  const tasks = await waitUntil({
    read: () => job.readTasks().catch((error: unknown) => (isNotFound(error) ? [] : null)),
    isDone: (found) => found?.[0]?.phase !== 'running',
    intervalMs: POLL_INTERVAL_MS,
    timeoutMs: REPORT_TIMEOUT_MS,
  })
  if (tasks !== null && tasks[0]?.phase !== 'running') throw explainEnd(tasks[0], node)
}

function explainEnd(task: Task | undefined, node: string): AppError {
  if (task === undefined || task.phase === 'stopping' || task.phase === 'ended')
    return new AppError(
      'command.failed',
      `The temporary task on ${node} was stopped, for example by swarmdeck down.`,
      {
        hint: 'Check what the command did before you run it again.',
      },
    )
  if (task.phase === 'complete')
    return new AppError(
      'timeout',
      'The command was killed, because a temporary task lasts at most one hour.',
      {
        hint: 'Check what it did. For a longer command, use swarmdeck exec, or add a service to the project.',
      },
    )
  if (task.exitCode === 127 || task.error?.includes('"/bin/sh"'))
    return new AppError(
      'terminal.noShell',
      'The image lacks /bin/sh or sleep, which a temporary task needs.',
      {
        hint: 'Use swarmdeck exec in a running task, or add the command to the project as a service.',
      },
    )
  const cause =
    task.phase === 'pending'
      ? `${node} does not accept it: ${task.error}`
      : describeTaskFailure(task, { node, ports: [] })
  return new AppError('engine.failed', `The temporary task failed. ${cause}.`, {
    hint: 'Fix the cause, which also affects the service’s own tasks. To restore a missing image, run swarmdeck up.',
  })
}
