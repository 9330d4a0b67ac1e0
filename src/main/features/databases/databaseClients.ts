// Finds the services that can write to a database, and makes sure that none is running during a dump.
import { sharesNetwork } from '#shared/databases/databaseStateLabels.ts'
import { AppError } from '#shared/errors.ts'
import { isIdleRunOnce, type Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import type { StepTools } from '#core/actions/acceptedAction.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { StepProgress } from '#core/actions/steps.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import type { StoppedService } from '../storage/index.ts'
import { tasksOf, type FoundDatabase } from './findDatabase.ts'
import { pollAttempts } from '#core/jobs/waitUntil.ts'

/** Returns the database's possible clients, which are all services that share a network with it. */
export const clientsOf = (
  database: FoundDatabase['service'],
  { services }: Pick<ClusterState, 'services'>,
): Service[] =>
  [...services.values()].filter((each) => each.id !== database.id && sharesNetwork(each, database))

/** Throws AppError `engine.conflict` if a client that could write to the database cannot be stopped. */
export function clientsToStop(
  { name, service }: Pick<FoundDatabase, 'name' | 'service'>,
  clients: readonly Service[],
): StoppedService[] {
  const warning = 'Any data that clients write during the upgrade would be lost.'
  if (service.ports.length > 0)
    throw new AppError(
      'engine.conflict',
      `${name} publishes a port, so it may have external clients that Swarmdeck cannot stop.`,
      {
        hint: `${warning} Remove the published port, and add it again after the upgrade.`,
      },
    )
  const unstoppableClients = clients.filter(({ mode, running }) => mode.kind !== 'replicated' && running > 0)
  if (unstoppableClients.length > 0)
    throw new AppError(
      'engine.conflict',
      `Swarmdeck cannot stop ${formatList(unstoppableClients.map((each) => each.name))}, which could write to the database ${name}.`,
      {
        hint: `${warning} Wait for jobs to finish, and disconnect global services from the database's network.`,
      },
    )
  return clients
    .filter((each) => !isIdleRunOnce(each))
    .flatMap(({ id, name: client, mode }) =>
      mode.kind === 'replicated' && mode.replicas > 0 ? [{ id, name: client, replicas: mode.replicas }] : [],
    )
}

const isAlive = ({ phase }: Task): boolean => ['running', 'starting', 'stopping'].includes(phase)
const STOP_TIMEOUT_MS = 5 * 60_000
const POLL_INTERVAL_MS = 1000

/**
 * Waits until all clients have stopped, then runs `work`. If a deploy or a rule starts a client in the meantime,
 * the work is aborted with `engine.conflict`.
 */
export async function* withClientsStopped<T>(
  { name, service }: Pick<FoundDatabase, 'name' | 'service'>,
  tools: StepTools,
  signal: AbortSignal,
  work: (signal: AbortSignal) => AsyncGenerator<StepProgress, T>,
): AsyncGenerator<StepProgress, T> {
  const read = async (): Promise<Task[]> => {
    const ids = clientsOf(service, tools.state()).map(({ id }) => id)
    return tasksOf(await tools.engine(signal), ids, signal)
  }
  const conflictError = (tasks: readonly Task[], problem: string): AppError => {
    const names = tasks.map(({ serviceId }) => tools.state().services.get(serviceId)?.name ?? serviceId)
    return new AppError(
      'engine.conflict',
      `${formatList([...new Set(names)])} ${problem} and could write to ${name}.`,
      {
        hint: 'Pause any automation rules or deployments that start the database’s clients, then try again.',
      },
    )
  }
  let initialTasks: Task[] = []
  const schedule = { intervalMs: POLL_INTERVAL_MS, signal, attemptAfterAbort: true }
  for await (const attempt of pollAttempts(schedule)) {
    initialTasks = await read()
    if (!initialTasks.some(isAlive)) break
    if (attempt.elapsedMs() > STOP_TIMEOUT_MS)
      throw conflictError(initialTasks.filter(isAlive), 'did not stop')
    yield { detail: 'Waiting for clients to stop' }
  }
  // The loop also ends on cancellation. Throw in that case, because clients may still be running.
  signal.throwIfAborted()
  const knownTaskIds = new Set(initialTasks.map(({ id }) => id))
  const conflict = new AbortController()
  const checkClients = async (): Promise<void> => {
    const started = (await read()).filter((task) => isAlive(task) || !knownTaskIds.has(task.id))
    if (started.length > 0) conflict.abort(conflictError(started, 'started during the dump'))
  }
  // Poll during the dump to catch short-lived clients, such as migration jobs. A failed poll is ignored.
  const timer = setInterval(() => void checkClients().catch(() => {}), POLL_INTERVAL_MS)
  try {
    const result = yield* work(AbortSignal.any([signal, conflict.signal]))
    await checkClients()
    conflict.signal.throwIfAborted()
    return result
  } catch (error) {
    conflict.signal.throwIfAborted()
    throw error
  } finally {
    clearInterval(timer)
  }
}
