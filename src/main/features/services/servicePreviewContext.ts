// Loads the data that the previews of service actions need: the service, its tasks and the cluster state.
import { listAppReleases, type Release } from '#shared/compose/builtImages.ts'
import { isBuiltImage } from '#shared/apps/localImages.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { normalizeService } from '#core/state/records/serviceRecord.ts'
import { listTasksOf } from '#core/state/read/tasksByService.ts'
import { type RawService, readService } from '#core/state/read/rawService.ts'
import { commandLine, type Action } from '#shared/actions/index.ts'
import type { ActionContext, PreviewBody } from '#core/actions/defineAction.ts'

export interface ServiceContext {
  readonly service: Service
  readonly raw: RawService
  /** Includes stopped tasks that are still in the task history. */
  readonly tasks: readonly Task[]
  readonly nodes: ReadonlyMap<string, SwarmNode>
  readonly pressures?: NonNullable<ClusterState['pressures']>
  /** All services, for detecting port and name conflicts. */
  readonly services: ReadonlyMap<string, Service>
  /** The tasks of all services, for calculating each node's free capacity. */
  readonly clusterTasks: readonly Task[]
  /** The releases that name the commits of the service's built images. */
  readonly releases?: readonly Release[] | undefined
}

export const liveTasks = (tasks: readonly Task[]): Task[] => tasks.filter(isLive)
export const isLive = ({ phase }: Pick<Task, 'phase'>): boolean =>
  phase === 'running' || phase === 'starting' || phase === 'pending'

/** For example, `web.1 on node2`. */
export const formatTaskLocation = (task: Task, nodes: ReadonlyMap<string, SwarmNode>): string => {
  const node = task.nodeId === null ? undefined : nodes.get(task.nodeId)?.hostname
  return node === undefined ? task.name : `${task.name} on ${node}`
}

/** For example, `8080/tcp`. */
export const formatPublishedPorts = (ports: Service['ports']): string[] =>
  ports.filter(({ published }) => published !== null).map((port) => `${port.published}/${port.protocol}`)

/** Fetches the service and its tasks from Docker. Throws AppError `engine.notFound` if the service does not exist. */
export async function loadServiceContext(
  engine: Engine,
  state: ClusterState,
  reference: string,
  signal: AbortSignal,
): Promise<ServiceContext> {
  const raw = await readService(engine, reference, signal)
  const service = state.services.get(raw.ID) ?? normalizeService(raw)
  const tasks = await listTasksOf(engine, [service], state.nodes, signal)
  return {
    service,
    raw,
    tasks: tasks.get(service.id) ?? [],
    nodes: state.nodes,
    pressures: state.pressures ?? [],
    services: state.services,
    clusterTasks: [...state.tasks.values()],
  }
}

/** The Docker CLI commands in the preview use the service's name, even if the action uses its ID. */
export async function previewServiceAction(
  action: Extract<Action, { kind: `service.${string}`; service: string }>,
  { engine, tools, signal }: ActionContext,
  preview: (context: ServiceContext) => PreviewBody | Promise<PreviewBody>,
): Promise<PreviewBody> {
  const context = await loadServiceContext(engine, await tools.clusterState(signal), action.service, signal)
  const { stack, image, labels } = context.service
  const releases =
    stack !== null && isBuiltImage(image)
      ? await tools.listReleases?.(stack, signal)
      : listAppReleases(labels)
  const body = await preview({ ...context, releases })
  return { ...body, commands: body.commands ?? commandLine({ ...action, service: context.service.name }) }
}
