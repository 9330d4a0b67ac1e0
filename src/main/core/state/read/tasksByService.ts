// Reads the tasks of several services at once, for both background polling and individual requests.
import { recordOf, textOf } from '#shared/util/json.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import type { Engine } from '../../docker/engine.ts'
import { listTasks } from '../../docker/api/services.ts'
import { requestItems } from '../../docker/readRequests.ts'
import { isNotFound } from '../../docker/notFound.ts'
import { normalizeTask } from '../records/taskRecord.ts'
import { newestFirst } from '../taskOrder.ts'
import type { Filters } from '../../docker/api/request.ts'

type ServiceRef = Pick<Service, 'id' | 'name' | 'mode'>
type Nodes = ReadonlyMap<string, Pick<SwarmNode, 'hostname' | 'state'>>
type Items = AsyncIterable<readonly unknown[]>

/** IDs are sent in batches, because they are part of the URL and Docker limits the URL length. */
export const IDS_PER_REQUEST = 40
/** Above this number of services, one request for all tasks is cheaper than several filtered requests. */
export const MAX_BATCHED_SERVICES = 3 * IDS_PER_REQUEST
const request = { path: '/tasks', about: 'the tasks' }

export const requestAllTasks = (engine: Engine, signal: AbortSignal, filters?: Filters): Promise<Items> =>
  requestItems(engine, { ...request, ...(filters && { query: { filters } }) }, signal)

/**
 * Returns each service's tasks, sorted by slot and then newest first. Uses GET /tasks with the `service`
 * filter. A service that has no tasks or no longer exists gets an empty list.
 * @param maxBatched if there are more services than this, all of the swarm's tasks are fetched in one request
 * instead of in batches
 */
export async function listTasksOf(
  engine: Engine,
  services: readonly ServiceRef[],
  nodes: Nodes,
  signal: AbortSignal,
  maxBatched = MAX_BATCHED_SERVICES,
): Promise<Map<string, Task[]>> {
  const byId = new Map(services.map((service) => [service.id, service]))
  const items =
    byId.size > maxBatched
      ? await requestAllTasks(engine, signal)
      : inBatches(engine, 'service', [...byId.keys()], signal)
  return await tasksByService(items, byId, nodes)
}

/**
 * Requests a stack's tasks before its services are known. The result works like `listTasksOf`.
 * The filter is the name, because a task lacks the labels that its service got later, as in an adoption.
 */
export function prefetchStackTasks(engine: Engine, stack: string, signal: AbortSignal) {
  const prefix = `${stack}_`
  const early = listTasks(engine, signal, { filters: { name: [prefix] } })
  early.catch(() => {})
  return async (services: readonly ServiceRef[], nodes: Nodes): Promise<Map<string, Task[]>> => {
    const others = services.filter(({ name }) => !name.startsWith(prefix))
    const found = await tasksByService([await early], new Map(services.map((each) => [each.id, each])), nodes)
    return new Map([...found, ...(await listTasksOf(engine, others, nodes, signal))])
  }
}

/** Ids of the services that have, or had, a task on these nodes. GET /tasks with filter `node`. */
export async function findServicesOnNodes(
  engine: Engine,
  nodes: readonly Pick<SwarmNode, 'id'>[],
  signal: AbortSignal,
): Promise<Set<string>> {
  const found = new Set<string>()
  const ids = nodes.map(({ id }) => id)
  for await (const items of inBatches(engine, 'node', ids, signal))
    for (const item of items) found.add(textOf(recordOf(item)['ServiceID']))
  found.delete('')
  return found
}

/** Groups a streamed task list by service. */
export async function tasksByService(
  response: Items | Iterable<readonly unknown[]>,
  services: ReadonlyMap<string, ServiceRef>,
  nodes: Nodes,
): Promise<Map<string, Task[]>> {
  const found = new Map<string, Task[]>([...services.keys()].map((id) => [id, []]))
  const texts = new Map<string, string>()
  const names = {
    service: (id: string) => services.get(id),
    nodeName: (id: string) => nodes.get(id)?.hostname,
    isNodeDown: (id: string) => nodes.get(id)?.state === 'down',
    shared: (text: string) => texts.get(text) ?? (texts.set(text, text), text),
  }
  for await (const items of response)
    for (const item of items) {
      const task = normalizeTask(item, names)
      if (task !== null) found.get(task.serviceId)?.push(task)
    }
  for (const tasks of found.values()) tasks.sort(newestFirst)
  return found
}

/**
 * Requests tasks in batches of IDs. Docker rejects a whole batch if one ID no longer exists. A rejected batch
 * is split in half repeatedly, until the missing ID is isolated and can be skipped.
 */
async function* inBatches(
  engine: Engine,
  by: 'service' | 'node',
  ids: readonly string[],
  signal: AbortSignal,
  size = IDS_PER_REQUEST,
): Items {
  for (let from = 0; from < ids.length; from += size) {
    const chunk = ids.slice(from, from + size)
    try {
      yield* await requestAllTasks(engine, signal, { [by]: chunk })
    } catch (error) {
      if (!isNotFound(error)) throw error
      if (chunk.length > 1) yield* inBatches(engine, by, chunk, signal, Math.ceil(chunk.length / 2))
    }
  }
}
