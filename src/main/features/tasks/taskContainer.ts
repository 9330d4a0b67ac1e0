// Looks up a task on a manager, then connects to the Docker Engine on the node that has its container.
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import type { Engine } from '#core/docker/engine.ts'
import { flag, parseRecord } from '#core/docker/fieldSchemas.ts'
import { inspectContainer } from '#core/docker/api/containers.ts'
import { isNotFound } from '#core/docker/notFound.ts'
import { inspectTask } from '#core/docker/api/services.ts'
import type { NodeConnections } from '#core/nodeConnections/nodeConnections.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { normalizeTask } from '#core/state/records/taskRecord.ts'

export interface TaskContainerDeps {
  readonly clusters: {
    engine(id: string, signal: AbortSignal): Promise<Engine>
    get(id: string): { readonly feed: { synced(signal: AbortSignal): Promise<ClusterState> } }
  }
  readonly nodeConnections: Pick<NodeConnections, 'host'>
}

export interface TaskContainer {
  /** The task name, such as `shop_api.3`. */
  readonly name: string
  readonly node: string
  readonly id: string
  readonly isRunning: boolean
  readonly engine: Engine
}

/** Throws AppError `engine.notFound` if the task does not exist. */
export const readRawTask = (engine: Engine, id: string, signal: AbortSignal): Promise<unknown> =>
  inspectTask(engine, id, signal, { about: 'such task' })

/**
 * Throws AppError `engine.notFound` if the task does not exist, and `engine.conflict` if it has no container. Errors
 * from connecting to the node are passed on.
 */
export async function findTaskContainer(
  { clusters, nodeConnections }: TaskContainerDeps,
  connectionId: string,
  taskId: string,
  signal: AbortSignal,
): Promise<TaskContainer & { readonly serviceId: string }> {
  const state = await clusters.get(connectionId).feed.synced(signal)
  // The cluster state contains only current tasks, so request an older task from the manager.
  const task =
    state.tasks.get(taskId) ??
    normalizeTask(await readRawTask(await clusters.engine(connectionId, signal), taskId, signal), {
      service: (id) => state.services.get(id),
      nodeName: (id) => state.nodes.get(id)?.hostname,
    })
  if (task === null) throw new AppError('engine.notFound', 'This task does not belong to a service.')
  const { name, nodeId, containerId, phase } = task
  if (nodeId === null || containerId === null)
    throw new AppError('engine.conflict', `${name} has no container${phase === 'pending' ? ' yet' : ''}.`)
  const host = await nodeConnections.host(connectionId, nodeId, signal)
  return {
    name,
    serviceId: task.serviceId,
    node: state.nodes.get(nodeId)?.hostname ?? nodeId,
    id: containerId,
    isRunning: phase === 'running' || phase === 'stopping',
    engine: await host.engine(signal),
  }
}

const exitedContainer = z.object({
  State: z.object({
    OOMKilled: flag,
    StartedAt: z.iso.datetime({ offset: true }),
    FinishedAt: z.iso.datetime({ offset: true }),
  }),
  HostConfig: z.object({ Memory: z.number().optional() }).nullish(),
})

/**
 * Reads a container's exit details from its node. Throws the same errors as `findTaskContainer`, and
 * `engine.failed` if Docker's response is invalid.
 */
export async function readContainerExit(...args: Parameters<typeof findTaskContainer>): Promise<{
  readonly serviceId: string
  readonly outOfMemory: boolean
  readonly memoryLimit: number | undefined
  /** Unix time in milliseconds, from the node's clock. */
  readonly startedAt: number
  readonly endedAt: number
}> {
  const { engine, id, name, serviceId } = await findTaskContainer(...args)
  const subject = `container of ${name}`
  const raw = await inspectContainer(engine, id, args[3], { about: subject })
  const { State: state, HostConfig } = parseRecord(exitedContainer, raw, subject)
  return {
    serviceId,
    outOfMemory: state.OOMKilled,
    memoryLimit: HostConfig?.Memory || undefined,
    startedAt: Date.parse(state.StartedAt),
    endedAt: Date.parse(state.FinishedAt),
  }
}

/**
 * Swarm removes the containers of old tasks. If this task's container is gone, replaces the not-found error
 * with an explanation.
 */
export async function explainMissingContainer(
  error: unknown,
  { name, node, id, engine }: TaskContainer,
  signal: AbortSignal,
): Promise<unknown> {
  if (!isNotFound(error)) return error
  try {
    await inspectContainer(engine, id, signal, { about: 'container' })
    return error
  } catch (thrown) {
    if (!isNotFound(thrown)) return error
  }
  return new AppError('engine.notFound', `The container for ${name} is no longer on ${node}.`, {
    hint: 'Swarm removes the containers of old tasks. Their files and logs are also removed.',
    cause: error,
    details: { containerGone: true },
  })
}
