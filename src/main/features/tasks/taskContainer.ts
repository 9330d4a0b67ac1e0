// Finds the container of a task and the engine that has it: the manager knows the task, its node the container.
import { z } from 'zod'
import { AppError } from '../../../shared/errors.ts'
import { askJson } from '../../core/docker/ask.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { flag, parseRecord } from '../../core/docker/fields.ts'
import type { NodeLinks } from '../../core/nodeLinks/nodeLinks.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import { normalizeTask } from '../../core/state/records/taskRecord.ts'

export interface TaskPlaces {
  readonly clusters: {
    engine(id: string, signal: AbortSignal): Promise<Engine>
    get(id: string): { readonly feed: { synced(signal: AbortSignal): Promise<ClusterState> } }
  }
  readonly nodeLinks: Pick<NodeLinks, 'host'>
}

export interface TaskContainer {
  /** The task's, as in `shop_api.3`. */
  readonly name: string
  readonly node: string
  readonly id: string
  readonly isRunning: boolean
  readonly engine: Engine
}

/** GET /tasks/{id}. Errors: `engine.notFound`. */
export const rawTask = (engine: Engine, id: string, signal: AbortSignal): Promise<unknown> =>
  askJson(engine, { path: `/tasks/${encodeURIComponent(id)}`, about: 'such task' }, signal)

/** Errors: `engine.notFound`, `engine.conflict` where the task has no container yet, what keeps its node from being reached. */
export async function taskContainer(
  { clusters, nodeLinks }: TaskPlaces,
  connectionId: string,
  taskId: string,
  signal: AbortSignal,
): Promise<TaskContainer & { readonly serviceId: string }> {
  const state = await clusters.get(connectionId).feed.synced(signal)
  // The picture holds the present tasks only.
  const task =
    state.tasks.get(taskId) ??
    normalizeTask(await rawTask(await clusters.engine(connectionId, signal), taskId, signal), {
      service: (id) => state.services.get(id),
      nodeName: (id) => state.nodes.get(id)?.hostname,
    })
  if (task === null) throw new AppError('engine.notFound', 'This task belongs to no service.')
  const { name, nodeId, containerId, phase } = task
  if (nodeId === null || containerId === null)
    throw new AppError('engine.conflict', `${name} has no container${phase === 'pending' ? ' yet' : ''}.`)
  const host = await nodeLinks.host(connectionId, nodeId, signal)
  return {
    name,
    serviceId: task.serviceId,
    node: state.nodes.get(nodeId)?.hostname ?? nodeId,
    id: containerId,
    isRunning: phase === 'running' || phase === 'stopping',
    engine: await host.engine(signal),
  }
}

const endedContainer = z.object({
  State: z.object({
    OOMKilled: flag,
    StartedAt: z.iso.datetime({ offset: true }),
    FinishedAt: z.iso.datetime({ offset: true }),
  }),
})

/** How the container of an ended task ended: the manager does not know. Errors: as above, `engine.failed`. */
export async function containerEnd(...of: Parameters<typeof taskContainer>): Promise<{
  readonly serviceId: string
  readonly outOfMemory: boolean
  /** Milliseconds since 1970, by the clock of its node. */
  readonly startedAt: number
  readonly endedAt: number
}> {
  const { engine, id, name, serviceId } = await taskContainer(...of)
  const about = `container of ${name}`
  const raw = await askJson(engine, { path: `/containers/${id}/json`, about }, of[3])
  const { State: state } = parseRecord(endedContainer, raw, about)
  return {
    serviceId,
    outOfMemory: state.OOMKilled,
    startedAt: Date.parse(state.StartedAt),
    endedAt: Date.parse(state.FinishedAt),
  }
}

/** What is missing may be the container itself: Swarm removes those of old tasks. Asked only where something is missing. */
export async function containerGone(
  error: unknown,
  { name, node, id, engine }: TaskContainer,
  signal: AbortSignal,
): Promise<unknown> {
  if (!(error instanceof AppError) || error.code !== 'engine.notFound') return error
  try {
    await askJson(engine, { path: `/containers/${encodeURIComponent(id)}/json`, about: 'container' }, signal)
    return error
  } catch (thrown) {
    if (!(thrown instanceof AppError) || thrown.code !== 'engine.notFound') return error
  }
  return new AppError('engine.notFound', `The container of ${name} is no longer on ${node}.`, {
    hint: 'Swarm removes the containers of old tasks. Files and logs in them are removed too.',
    cause: error,
    details: { containerGone: true },
  })
}
