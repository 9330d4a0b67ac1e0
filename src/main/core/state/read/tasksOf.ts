// The tasks of given services: the one reading of tasks that the live picture and the verbs share.
import { AppError } from '../../../../shared/errors.ts'
import { recordOf, textOf } from '../../../../shared/util/json.ts'
import type { SwarmNode } from '../../../../shared/model/node.ts'
import type { Service } from '../../../../shared/model/service.ts'
import type { Task } from '../../../../shared/model/task.ts'
import type { Engine } from '../../docker/engine.ts'
import { askItems } from '../../docker/ask.ts'
import { normalizeTask } from '../records/taskRecord.ts'
import { newestFirst } from '../taskOrder.ts'

type Named = Pick<Service, 'id' | 'name' | 'mode'>
type Nodes = ReadonlyMap<string, Pick<SwarmNode, 'hostname' | 'state'>>
type Items = AsyncIterable<readonly unknown[]>

/** So many ids a request: the filter travels in the address, whose length the engine limits. */
const batch = 40
/** For more services than these, all tasks at once are less to ask than those of each batch. */
export const mostInBatches = 3 * batch
const request = { path: '/tasks', about: 'the tasks' }

export const askAllTasks = (engine: Engine, signal: AbortSignal): Promise<Items> =>
  askItems(engine, request, signal)

/**
 * The tasks of several services, each list by slot and newest first in it. GET /tasks with filter `service`.
 * A service without tasks has an empty list; one that is gone too.
 * @param most for more services, all tasks are asked for
 */
export async function listTasksOf(
  engine: Engine,
  services: readonly Named[],
  nodes: Nodes,
  signal: AbortSignal,
  most = mostInBatches,
): Promise<Map<string, Task[]>> {
  const byId = new Map(services.map((service) => [service.id, service]))
  const items =
    byId.size > most
      ? await askAllTasks(engine, signal)
      : inBatches(engine, 'service', [...byId.keys()], signal)
  return await tasksByService(items, byId, nodes)
}

/** Ids of the services that have, or had, a task on these nodes. GET /tasks with filter `node`. */
export async function servicesOn(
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

/** The same of an answer that is coming in. */
export async function tasksByService(
  answer: Items,
  services: ReadonlyMap<string, Named>,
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
  for await (const items of answer)
    for (const item of items) {
      const task = normalizeTask(item, names)
      if (task !== null) found.get(task.serviceId)?.push(task)
    }
  for (const tasks of found.values()) tasks.sort(newestFirst)
  return found
}

/** The engine refuses the whole filter where one in it is gone: then halve it until that one stands alone. */
async function* inBatches(
  engine: Engine,
  by: 'service' | 'node',
  ids: readonly string[],
  signal: AbortSignal,
  size = batch,
): Items {
  for (let from = 0; from < ids.length; from += size) {
    const some = ids.slice(from, from + size)
    try {
      yield* await askItems(engine, { ...request, query: { filters: { [by]: some } } }, signal)
    } catch (error) {
      if (!(error instanceof AppError) || error.code !== 'engine.notFound') throw error
      if (some.length > 1) yield* inBatches(engine, by, some, signal, Math.ceil(some.length / 2))
    }
  }
}
