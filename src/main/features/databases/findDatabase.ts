// Looks up a database's settings (stored in a service label), its data volume and its running container.
import {
  readDatabaseRecord,
  findPinnedNode,
  type DatabaseRecord,
  type StoredData,
} from '#shared/databases/databaseStateLabels.ts'
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import { readTasks } from '#core/actions/readTasks.ts'
import { databaseError } from '../backups/index.ts'
import type { Engine } from '#core/docker/engine.ts'
import { execInContainer } from '#core/docker/containerExec.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { readService, type RawSpec } from '#core/state/read/rawService.ts'
import { normalizeService } from '#core/state/records/serviceRecord.ts'
import { inspectVolume } from '../storage/index.ts'
import { volumeOf } from './databaseSpec.ts'

export interface FoundDatabase {
  readonly name: string
  readonly service: Pick<Service, 'id' | 'image' | 'networks' | 'ports' | 'constraints'>
  readonly spec: RawSpec
  readonly record: DatabaseRecord
  readonly state: ClusterState
}

/**
 * Throws AppError `engine.notFound` if the service does not exist, and `input.invalid` if it is
 * not a managed database.
 */
export async function findDatabase(
  reference: string,
  { engine, tools, signal }: ActionContext,
): Promise<FoundDatabase> {
  const raw = await readService(engine, reference, signal)
  const service = normalizeService(raw)
  const record = readDatabaseRecord(service.labels)
  if (record === null)
    throw new AppError('input.invalid', `${service.name} is not a database created by Swarmdeck.`, {
      field: 'service',
    })
  return { name: service.name, service, spec: raw.Spec, record, state: await tools.clusterState(signal) }
}

/**
 * Returns null if the database's volume or node can no longer be determined because the service was edited.
 */
export function getCurrentData({ service, spec, record, state }: FoundDatabase): StoredData | null {
  const volume = volumeOf(spec, record.engine)
  const node = findPinnedNode(service, state.nodes.values())
  return volume === null || node === null
    ? null
    : { volume, node: node.hostname, image: service.image, until: new Date().toISOString() }
}

export const unknownLocationError = (name: string): AppError =>
  new AppError('engine.conflict', `Swarmdeck cannot determine where the data of ${name} is stored.`, {
    hint: 'Edit the service: mount its data volume, and add a placement constraint for that volume’s node.',
  })

/** Throws AppError `engine.notFound` if the node that stores the data has left the swarm. */
export function findDataNode(
  { volume, node }: StoredData,
  { nodes }: Pick<ClusterState, 'nodes'>,
): SwarmNode {
  const matchingNodes = [...nodes.values()].filter(({ hostname }) => hostname === node)
  const found = matchingNodes.find(({ state }) => state === 'ready') ?? matchingNodes[0]
  if (found !== undefined) return found
  throw new AppError(
    'engine.notFound',
    `The node ${node}, which stores the volume ${volume}, is no longer in the swarm.`,
  )
}

type NodeAccess = Pick<ActionTools, 'nodeHost'>

export const engineOn = async (nodeId: string, tools: NodeAccess, signal: AbortSignal): Promise<Engine> =>
  (await tools.nodeHost(nodeId, signal)).engine(signal)

/** Throws AppError `engine.notFound` if the volume is missing. Swarm would otherwise silently create an empty volume. */
export async function assertVolumeExists(
  data: StoredData,
  node: SwarmNode,
  tools: NodeAccess,
  signal: AbortSignal,
  hint: string,
) {
  if ((await inspectVolume(await engineOn(node.id, tools, signal), data.volume, signal)) === null)
    throw new AppError('engine.notFound', `${node.hostname} no longer has the volume ${data.volume}.`, {
      hint,
    })
}

/** Appends a number if the node already has a volume with this name, as in `shop-postgres-17-2`. */
export async function findFreeVolumeName(
  engine: Engine,
  preferred: string,
  signal: AbortSignal,
  reserved: readonly string[] = [],
): Promise<string> {
  for (let number = 1; ; number += 1) {
    const name = number === 1 ? preferred : `${preferred}-${number}`
    if (!reserved.includes(name) && (await inspectVolume(engine, name, signal)) === null) return name
  }
}

export const tasksOf = (engine: Engine, services: readonly string[], signal: AbortSignal): Promise<Task[]> =>
  services.length === 0 ? Promise.resolve([]) : readTasks(engine, { service: services }, signal)

export interface RunningContainer {
  /** The Docker client for the node that runs the container. */
  readonly engine: Engine
  readonly container: string
}

type ServiceRef = Pick<Service, 'id' | 'name'>

/**
 * Throws AppError `engine.conflict` if the database is not running. Errors from connecting to
 * its node are passed on.
 */
export async function findRunningContainer(
  manager: Engine,
  { id, name }: ServiceRef,
  tools: NodeAccess,
  signal: AbortSignal,
): Promise<RunningContainer> {
  const task = (await tasksOf(manager, [id], signal)).find(({ phase }) => phase === 'running')
  if (!task?.nodeId || !task.containerId)
    throw new AppError('engine.conflict', `${name} is not running.`, {
      hint: 'Start the database or bring its node back online, then try again.',
    })
  return { engine: await engineOn(task.nodeId, tools, signal), container: task.containerId }
}

/**
 * Returns the script's stdout. Throws AppError `host.commandFailed` if the script fails.
 * @param failure The text that the error message starts with.
 */
export async function runInContainer(
  { engine, container }: RunningContainer,
  script: string,
  failure: string,
  signal: AbortSignal,
): Promise<string> {
  const { code, stdout, stderr } = await execInContainer(engine, container, ['sh', '-c', script], { signal })
  if (code === 0) return stdout.toString()
  throw databaseError(failure, { code, output: stderr }, 'Check the service logs, then try again.')
}
