// Reads the tasks of one service or one node, never the full task list.
import type { Task } from '../../../../shared/model/task.ts'
import type { Engine } from '../../docker/engine.ts'
import { askJson } from '../../docker/ask.ts'
import { getNode, listNodes } from './nodes.ts'
import { listOf } from '../../docker/fields.ts'
import { normalizeService } from '../records/serviceRecord.ts'
import { normalizeTask } from '../records/taskRecord.ts'
import { fromServices } from './rawServices.ts'
import { exitsWith, withRestarts } from '../health/restarts.ts'
import { inspectService, nothing, type Remembered } from './services.ts'
import { listTasksOf } from './tasksOf.ts'

/** The service's task history, by slot and then newest first. @throws AppError `engine.notFound` */
export async function listServiceTasks(
  engine: Engine,
  reference: string,
  signal: AbortSignal,
  remembered: Remembered = nothing,
): Promise<Task[]> {
  const [raw, nodes] = await Promise.all([
    inspectService(engine, reference, signal),
    listNodes(engine, signal),
  ])
  const service = normalizeService(raw)
  const nodesById = new Map(nodes.map((node) => [node.id, node]))
  const tasks = (await listTasksOf(engine, [service], nodesById, signal)).get(service.id) ?? []
  const read = { before: undefined, history: -1, nodes: nodesById }
  return [...withRestarts(tasks, exitsWith(remembered.exits(service.id), service, tasks, read))]
}

/** The node's task history, newest first. GET /tasks. @throws AppError `engine.notFound` */
export async function listNodeTasks(engine: Engine, reference: string, signal: AbortSignal): Promise<Task[]> {
  const node = await getNode(engine, reference, signal)
  const [rawTasks, all] = await Promise.all([
    askJson(engine, { path: '/tasks', query: { filters: { node: [node.id] } }, about: 'the tasks' }, signal),
    fromServices(engine, normalizeService, signal),
  ])
  const services = new Map(all.map((service) => [service.id, service]))
  const names = {
    service: (id: string) => services.get(id),
    nodeName: (id: string) => (id === node.id ? node.hostname : undefined),
    isNodeDown: () => node.state === 'down',
  }
  return listOf(rawTasks, 'the tasks')
    .map((task) => normalizeTask(task, names))
    .filter((task) => task !== null)
    .sort((a, b) => b.createdAt.localeCompare(a.createdAt))
}
