// Reads the tasks of one service or one node, never the full task list.
import type { Task } from '#shared/model/swarm/task.ts'
import type { Engine } from '../../docker/engine.ts'
import { getNode, listNodes } from './nodes.ts'
import { listTasks } from '../../docker/api/services.ts'
import { normalizeService } from '../records/serviceRecord.ts'
import { normalizeTask } from '../records/taskRecord.ts'
import { collectFromServices } from './rawServices.ts'
import { updateExits, withRestarts } from '../health/restarts.ts'
import { inspectService, noHistory, type FeedHistory } from './services.ts'
import { listTasksOf } from './tasksByService.ts'

/**
 * Returns the service's task history, sorted by slot and then newest first.
 * @throws AppError `engine.notFound`
 */
export async function listServiceTasks(
  engine: Engine,
  reference: string,
  signal: AbortSignal,
  history: FeedHistory = noHistory,
): Promise<Task[]> {
  const [raw, nodes] = await Promise.all([
    inspectService(engine, reference, signal),
    listNodes(engine, signal),
  ])
  const service = normalizeService(raw)
  const nodesById = new Map(nodes.map((node) => [node.id, node]))
  const reported = (await listTasksOf(engine, [service], nodesById, signal)).get(service.id) ?? []
  const tasks = await history.correctTasks(service, reported)
  const context = { before: undefined, history: -1, nodes: nodesById }
  return [...withRestarts(tasks, updateExits(history.exits(service.id), service, tasks, context))]
}

/**
 * The node's task history, newest first. GET /tasks.
 * @throws AppError `engine.notFound`
 */
export async function listNodeTasks(engine: Engine, reference: string, signal: AbortSignal): Promise<Task[]> {
  const node = await getNode(engine, reference, signal)
  const [rawTasks, all] = await Promise.all([
    listTasks(engine, signal, { filters: { node: [node.id] } }),
    collectFromServices(engine, normalizeService, signal),
  ])
  const services = new Map(all.map((service) => [service.id, service]))
  const names = {
    service: (id: string) => services.get(id),
    nodeName: (id: string) => (id === node.id ? node.hostname : undefined),
    isNodeDown: () => node.state === 'down',
  }
  return rawTasks
    .map((task) => normalizeTask(task, names))
    .filter((task) => task !== null)
    .sort((a, b) => b.createdAt.localeCompare(a.createdAt))
}
