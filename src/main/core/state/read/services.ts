// Reads services. Their replica counts and health are derived from their tasks.
import { byName } from '#shared/text/naturalSort.ts'
import { AppError } from '#shared/errors.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { memoize } from '#shared/util/memoize.ts'
import type { Engine } from '../../docker/engine.ts'
import { inspectServiceById } from '../../docker/api/services.ts'
import type { ClusterState } from '../clusterState.ts'
import { evaluateService } from '../health/evaluateService.ts'
import { isIdPrefix, listNodes } from './nodes.ts'
import { listRawServices } from './rawServices.ts'
import { normalizeService } from '../records/serviceRecord.ts'
import { updateExits, noExits, type Exits } from '../health/restarts.ts'
import { listTasksOf } from './tasksByService.ts'

/** Data that Swarmdeck tracks because Docker's service responses lack it: past exits and the manager's time. */
export interface FeedHistory {
  readonly state?: Pick<ClusterState, 'info' | 'dataFacts' | 'services'>
  /** Returns the service's unexpected task exits, including exits of tasks that Docker has pruned. */
  exits(serviceId: string): Exits
  /** The time on the manager's clock, in milliseconds. */
  now(): number
  /** Marks the tasks that their health check stopped as failed. See `HealthCheckInspector`. */
  correctTasks(service: Service, tasks: readonly Task[]): Promise<readonly Task[]>
  isStarting?(task: Task): Promise<boolean>
}
export const noHistory: FeedHistory = {
  exits: () => noExits,
  now: Date.now,
  correctTasks: async (_, tasks) => tasks,
}
/** The task history limit that `docker swarm init` sets. */
const DEFAULT_TASK_HISTORY = 5

/**
 * All services, sorted by name. The array is frozen, so that `stripResponseInBatches` treats the services as
 * immutable and checks each of them only once.
 */
export const servicesByName = ({ services }: Pick<ClusterState, 'services'>): Service[] => sorted(services)

const sorted = memoize((services: ClusterState['services']) => {
  const all = [...services.values()].sort((a, b) => byName(a.name, b.name))
  Object.freeze(all)
  return all
})

/**
 * Reads a service by ID or name, and evaluates its health from its tasks.
 * @throws AppError `engine.notFound`
 */
export async function getService(
  engine: Engine,
  reference: string,
  signal: AbortSignal,
  history: FeedHistory = noHistory,
): Promise<Service> {
  const raw = await inspectService(engine, reference, signal)
  const { id } = normalizeService(raw)
  const withCounts = await listRawServices(engine, [id], signal)
  const service = withCounts.map(normalizeService).find((each) => each.id === id)
  if (service === undefined) throw notFound(reference)
  const nodes = new Map((await listNodes(engine, signal)).map((node) => [node.id, node]))
  const reported = (await listTasksOf(engine, [service], nodes, signal)).get(id) ?? []
  const tasks = await history.correctTasks(service, reported)
  const context = { before: undefined, history: DEFAULT_TASK_HISTORY, nodes }
  const exits = updateExits(history.exits(id), service, tasks, context)
  const data = { dataFacts: history.state?.dataFacts, clockAhead: history.state?.info?.clockAhead }
  const previous = history.state?.services.get(id)
  return evaluateService(service, tasks, { ...data, nodes, exits, previous, now: history.now() })
}

/**
 * Returns Docker's inspect output for a service ID or name.
 * @throws the same errors as getService
 */
export async function inspectService(
  engine: Engine,
  reference: string,
  signal: AbortSignal,
): Promise<unknown> {
  const raw = await inspectServiceById(engine, reference, signal)
  const service = normalizeService(raw)
  // Verify the match. Docker accepts any ID prefix, so a mistyped name could match the ID of another service.
  const isMatch = service.id === reference || service.name === reference || isIdPrefix(service.id, reference)
  if (!isMatch) throw notFound(reference)
  return raw
}

const notFound = (reference: string): AppError =>
  new AppError('engine.notFound', `There is no service ${reference}.`)
