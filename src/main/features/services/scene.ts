// What a preview is computed from: the service or node as the engine has it now, and the live picture around it.
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { Service } from '../../../shared/model/service.ts'
import type { Task } from '../../../shared/model/task.ts'
import type { Engine } from '../../core/docker/engine.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import { normalizeService } from '../../core/state/records/serviceRecord.ts'
import { listTasksOf } from '../../core/state/read/tasksOf.ts'
import { type RawService, readService } from '../../core/state/read/rawService.ts'
import { commandLine, type Action } from '../../../shared/actions/index.ts'
import type { Asked, PreviewBody } from '../../core/actions/define.ts'

export interface ServiceScene {
  readonly service: Service
  readonly raw: RawService
  /** All it remembers. */
  readonly tasks: readonly Task[]
  readonly nodes: ReadonlyMap<string, SwarmNode>
  readonly strains?: NonNullable<ClusterState['strains']>
  /** Every service, to see whose ports and names are taken. */
  readonly services: ReadonlyMap<string, Service>
  /** Of all services, to see what is free on each node. */
  readonly clusterTasks: readonly Task[]
}

/** Those that run or are about to. */
export const liveTasks = (tasks: readonly Task[]): Task[] => tasks.filter(isLive)
export const isLive = ({ phase }: Pick<Task, 'phase'>): boolean =>
  phase === 'running' || phase === 'starting' || phase === 'pending'

/** `web.1 on node2`. */
export const placed = (task: Task, nodes: ReadonlyMap<string, SwarmNode>): string => {
  const node = task.nodeId === null ? undefined : nodes.get(task.nodeId)?.hostname
  return node === undefined ? task.name : `${task.name} on ${node}`
}

/** `8080/tcp`. */
export const portsInWords = (ports: Service['ports']): string[] =>
  ports.filter(({ published }) => published !== null).map((port) => `${port.published}/${port.protocol}`)

/** GET /services/{id}, GET /tasks. Errors: `engine.notFound`. */
export async function serviceScene(
  engine: Engine,
  state: ClusterState,
  reference: string,
  signal: AbortSignal,
): Promise<ServiceScene> {
  const raw = await readService(engine, reference, signal)
  const service = state.services.get(raw.ID) ?? normalizeService(raw)
  const tasks = await listTasksOf(engine, [service], state.nodes, signal)
  return {
    service,
    raw,
    tasks: tasks.get(service.id) ?? [],
    nodes: state.nodes,
    strains: state.strains ?? [],
    services: state.services,
    clusterTasks: [...state.tasks.values()],
  }
}

/** The preview of a change to one service; its commands name the service. */
export async function previewOn(
  wish: Extract<Action, { kind: `service.${string}`; service: string }>,
  { engine, tools, signal }: Asked,
  preview: (scene: ServiceScene) => PreviewBody | Promise<PreviewBody>,
): Promise<PreviewBody> {
  const scene = await serviceScene(engine, await tools.picture(signal), wish.service, signal)
  const body = await preview(scene)
  return { ...body, commands: body.commands ?? commandLine({ ...wish, service: scene.service.name }) }
}
