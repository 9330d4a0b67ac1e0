// Resolves a log target to its services, their tasks, and the nodes that run them.
import type { LogQuery } from '#shared/contract/logs.ts'
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import type { Engine } from '../docker/engine.ts'
import { listServices, listTasks, inspectTask } from '../docker/api/services.ts'
import { listNodes } from '../state/read/nodes.ts'
import { normalizeService } from '../state/records/serviceRecord.ts'
import { normalizeTask } from '../state/records/taskRecord.ts'
import { inspectService } from '../state/read/services.ts'
import { listTasksOf, prefetchStackTasks } from '../state/read/tasksByService.ts'
import { driverOfService, driverOfTask, type LogDriver } from './logDrivers.ts'

export interface LogService extends Pick<Service, 'id' | 'name' | 'mode' | 'stack'> {
  /** Null if the service uses the default driver. */
  readonly driver: LogDriver | null
}

export type LogTarget =
  | { readonly kind: 'services'; readonly ids: readonly string[] }
  | { readonly kind: 'stack'; readonly name: string }
  | { readonly kind: 'node'; readonly id: string }
  | { readonly kind: 'task'; readonly id: string; readonly service: LogService }

export interface LogContext {
  readonly services: readonly LogService[]
  /** Only tasks that had a container. Other tasks have no logs. */
  readonly tasks: readonly Task[]
  readonly nodes: ReadonlyMap<string, SwarmNode>
  /**
   * Direct connections to nodes, by node ID. Prefer these to the manager, which takes three times as long and
   * cannot read the logs of a recently disconnected node.
   */
  readonly nodeEngines?: ReadonlyMap<string, Engine>
  /** Reconnects to the node, if the log target is a node. */
  readonly getTargetEngine?: ((signal: AbortSignal) => Promise<Engine>) | null
}

/** Returns the direct connection to the task's node, or null if logs must be read through the manager. */
export const findNodeEngine = ({ nodeEngines }: LogContext, { nodeId }: Task): Engine | null =>
  (nodeId === null ? null : nodeEngines?.get(nodeId)) ?? null

/**
 * Looks up the services or the task that a log query refers to by name or ID.
 * @throws AppError `engine.notFound` if a service or the task does not exist
 */
export async function findTarget(
  engine: Engine,
  target: LogQuery['target'],
  signal: AbortSignal,
): Promise<LogTarget> {
  if (target.kind === 'stack') return { kind: 'stack', name: target.id }
  if (target.kind === 'node') return { kind: 'node', id: target.id }
  if (target.kind === 'task') {
    const raw = await inspectTask(engine, target.id, signal)
    const task = normalizeTask(raw, NO_NAME_LOOKUP)
    if (task === null)
      throw new AppError('engine.notFound', `Task ${target.id} does not belong to a service.`)
    const service = toLogService(await inspectService(engine, task.serviceId, signal))
    return { kind: 'task', id: task.id, service: { ...service, driver: driverOfTask(raw) } }
  }
  const namesOrIds = target.kind === 'services' ? target.ids : [target.id]
  const services = await Promise.all(namesOrIds.map((each) => inspectService(engine, each, signal)))
  return { kind: 'services', ids: [...new Set(services.map((raw) => normalizeService(raw).id))] }
}

/** Throws AppError `engine.notFound` if the task, the node or all of the requested services have been removed. */
export async function readLogContext(
  engine: Engine,
  target: LogTarget,
  signal: AbortSignal,
): Promise<LogContext> {
  const getStackTasks = target.kind === 'stack' ? prefetchStackTasks(engine, target.name, signal) : null
  const [allNodes, services] = await Promise.all([
    listNodes(engine, signal),
    target.kind === 'task' ? [target.service] : listTargetServices(engine, target, signal),
  ])
  const nodes = new Map(allNodes.map((node) => [node.id, node]))
  if (target.kind === 'task') {
    const task = normalizeTask(await inspectTask(engine, target.id, signal), {
      service: () => target.service,
      nodeName: (id) => nodes.get(id)?.hostname,
    })
    return { services, tasks: task === null ? [] : [task].filter(hasContainer), nodes }
  }
  // An idle node is a valid target, because it may receive tasks later.
  if (target.kind === 'node' && nodes.has(target.id)) {
    const tasks =
      services.length === 0 ? new Map<string, Task[]>() : await listTasksOf(engine, services, nodes, signal)
    const nodeTasks = [...tasks.values()]
      .flat()
      .filter((task) => task.nodeId === target.id && hasContainer(task))
    return { services, tasks: nodeTasks, nodes }
  }
  if (services.length === 0) throw new AppError('engine.notFound', `${describeRemovedTarget(target)}.`)
  const tasks = await (getStackTasks?.(services, nodes) ?? listTasksOf(engine, services, nodes, signal))
  return { services, tasks: [...tasks.values()].flat().filter(hasContainer), nodes }
}

async function listTargetServices(
  engine: Engine,
  target: Exclude<LogTarget, { readonly kind: 'task' }>,
  signal: AbortSignal,
): Promise<LogService[]> {
  const ids =
    target.kind === 'stack'
      ? []
      : target.kind === 'node'
        ? await listServiceIdsOnNode(engine, target.id, signal)
        : target.ids
  if (target.kind === 'node' && ids.length === 0) return []
  const filters: Record<string, string[]> =
    target.kind === 'stack' ? { label: [`${STACK_LABEL}=${target.name}`] } : { id: [...ids] }
  return (await listServices(engine, signal, { filters })).map(toLogService)
}

async function listServiceIdsOnNode(engine: Engine, node: string, signal: AbortSignal): Promise<string[]> {
  const tasks = await listTasks(engine, signal, { filters: { node: [node] } })
  return [...new Set(tasks.flatMap((raw) => normalizeTask(raw, NO_NAME_LOOKUP)?.serviceId ?? []))]
}

function toLogService(raw: unknown): LogService {
  const { id, name, mode, stack } = normalizeService(raw)
  return { id, name, mode, stack, driver: driverOfService(raw) }
}

const NO_NAME_LOOKUP = { service: () => undefined, nodeName: () => undefined }

const hasContainer = (task: Task): boolean => task.containerId !== null

export function describeRemovedTarget(target: LogTarget): string {
  if (target.kind === 'stack') return `Stack ${target.name} has no services`
  if (target.kind === 'task') return 'The task was removed'
  if (target.kind === 'node') return 'The node was removed'
  return target.ids.length === 1 ? 'The service was removed' : 'The services were removed'
}

export const nodeName = (context: LogContext, id: string | null): string =>
  (id === null ? '' : context.nodes.get(id)?.hostname) || 'A node'

/** Whether the task's logs can be read right now. */
export const isReachable = (context: LogContext, task: Task): boolean =>
  findNodeEngine(context, task) !== null ||
  (task.nodeId !== null && context.nodes.get(task.nodeId)?.state === 'ready')
