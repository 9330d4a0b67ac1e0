// Finds the services, volumes and host paths that must move to another node together. Rejects a move that would leave
// data behind.
import { randomBytes } from 'node:crypto'
import type { ActionOf } from '#shared/actions/index.ts'
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { isIdleRunOnce, localData } from '#shared/model/swarm/service.ts'
import { isHostPath, isInFolder } from '#shared/storage/hostPaths.ts'
import { meetsConstraints } from '#shared/swarm/constraintMatch.ts'
import { awaitAll } from '#shared/util/awaitAll.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import type { Engine } from '#core/docker/engine.ts'
import { inspectHostPaths } from '#core/hosts/inspectHostPaths.ts'
import { forEachConcurrent } from '#core/jobs/forEachConcurrent.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { getNode } from '#core/state/read/nodes.ts'
import { readService, replicasOf, type RawService } from '#core/state/read/rawService.ts'
import {
  constraintFor,
  findUnschedulable,
  locateData,
  nodeNames,
  readMountedTasks,
  summarizeSpec,
  proposeStops,
} from '../../services/index.ts'
import { constraintsWithoutPin, withConstraints } from '../temporaryConstraints.ts'
import { findOverlapping, listBoundVolumes, readDataMounts } from '../mounts/hostMounts.ts'
import {
  assertNoOtherWriters,
  assertNotMoving,
  assertUnusedOnTarget,
  usedOnTargetError,
} from './checkDataUsers.ts'
import type { MovedService, MoveRecord, MoveTools, Side } from './moveJournalEntry.ts'
import { conflictError, mergePaths, planData, type PlannedPath } from './planData.ts'
import { findLiveCopies } from '../volumes/liveCopies.ts'
import { assertMounted } from '#core/state/health/missingMounts.ts'
import { nodeReference } from '#shared/swarm/nodeIdentity.ts'
import { isImageConstraint } from '#shared/swarm/imageConstraint.ts'

export type MoveAction = ActionOf<'service.move'>
type Context = ActionContext<MoveTools>

export interface MovePlan {
  readonly record: MoveRecord
  readonly requested: RawService
  readonly services: ReadonlyArray<{ readonly raw: RawService; readonly moved: MovedService }>
  readonly nodes: Readonly<Record<Side, SwarmNode>>
  /** Valid only right after planning, because a node can reconnect. */
  readonly engines: Readonly<Record<Side, Engine>>
  /** The volumes that the target node already has. Their data is set aside. */
  readonly staleVolumes: readonly string[]
  readonly paths: readonly PlannedPath[]
}

const MAX_PARALLEL_INSPECTIONS = 8

const nodeError = (message: string): AppError =>
  new AppError('input.invalid', message, { field: 'node', hint: 'Choose another node.' })

/** @param id the ID of a move in progress, to recheck that move without reporting a conflict with itself */
export async function planMove(action: MoveAction, context: Context, id?: string): Promise<MovePlan> {
  const plan = await draftMove(action, context, id)
  await checkMove(plan, context)
  return plan
}

/** Returns a plan that has yet to pass `checkMove`. */
export async function draftMove(
  action: MoveAction,
  context: Context,
  id = randomBytes(6).toString('hex'),
): Promise<MovePlan> {
  const { engine, tools, signal } = context
  const [state, requested, target, mounts] = await Promise.all([
    tools.clusterState(signal),
    readService(engine, action.service, signal),
    getNode(engine, action.node, signal),
    readDataMounts(engine, signal),
  ])
  const { Name: name } = requested.Spec
  if (listData(requested).length === 0) throw noDataError(name)
  assertMovable(requested, state)
  const source = getOnlyNode(name, await findDataNodes(requested, state, context), state)
  if (source.id === target.id) throw nodeError(`${name}’s data is already on ${target.hostname}.`)
  if (source.state === 'down')
    throw conflictError(
      `${name}’s data is on ${source.hostname}, which is down.`,
      'Start the node, or restore a backup on another node.',
    )
  const nodes = { source, target }
  const describe = (raw: RawService) => ({ raw, moved: describeService(raw, nodes, state, tools) })
  const services = new Map([[requested.ID, describe(requested)]])
  const connect = async ({ id: nodeId }: SwarmNode) => {
    const host = await tools.nodeHost(nodeId, signal)
    return { host, engine: await host.engine(signal) }
  }
  const [from, to] = await Promise.all([connect(source), connect(target)])
  const hosts = { source: from.host, target: to.host }
  const engines = { source: from.engine, target: to.engine }
  const bound: Partial<Record<Side, ReadonlyMap<string, string>>> = {}
  const findUsers = async (side: Side, { path, info }: PlannedPath) => {
    const boundVolumes = (bound[side] ??= await listBoundVolumes(engines[side], signal))
    return [...new Set([path, info[side].realPath])].flatMap((folder) =>
      [...findOverlapping(folder, mounts, boundVolumes)].flatMap(([data, users]) =>
        users.map((user) => ({ ...user, isInside: isInFolder(boundVolumes.get(data) ?? data, folder) })),
      ),
    )
  }
  const located = new Map<string, { raw: RawService; nodeIds: readonly string[] }>()
  const locate = async (serviceId: string) => {
    const known = located.get(serviceId)
    if (known !== undefined) return known
    const raw = await readService(engine, serviceId, signal)
    const found = { raw, nodeIds: await findDataNodes(raw, state, context) }
    located.set(serviceId, found)
    return found
  }

  const volumes = new Set<string>()
  const staleVolumes = new Set<string>()
  const mountedPaths: PlannedPath[] = []
  // Services that share data must move together. The loop adds such services to `services`, so that later
  // iterations check their data too.
  for (const { raw } of services.values()) {
    const data = await planData(raw, { nodes, hosts }, signal)
    for (const volume of data.staleVolumes) staleVolumes.add(volume)
    for (const volume of data.volumes) {
      volumes.add(volume)
      for (const user of mounts.get(volume) ?? []) {
        if (services.has(user.id)) continue
        const { raw: other, nodeIds } = await locate(user.id)
        assertMovable(other, state)
        const node = getOnlyNode(user.name, nodeIds, state)
        if (node.id !== source.id)
          throw conflictError(
            `Another volume named ${volume} exists on ${node.hostname}, and the service ${user.name} uses it.`,
            'Give the two volumes different names first.',
          )
        services.set(user.id, describe(other))
      }
    }
    mountedPaths.push(...data.paths)
    for (const path of data.paths.filter(({ use }) => use === 'write' || use === 'read')) {
      for (const user of await findUsers('source', path)) {
        // A service that only reads a folder would miss the changes of a writer that stays behind.
        if (services.has(user.id) || (path.use === 'read' && (user.readOnly || !user.isInside))) continue
        const { raw: other, nodeIds } = await locate(user.id)
        if (!nodeIds.includes(source.id) || (path.use === 'read' && !other.Spec.Mode.Replicated)) continue
        assertMovable(other, state, ` It also uses ${path.path}.`)
        getOnlyNode(user.name, nodeIds, state)
        services.set(user.id, describe(other))
      }
    }
  }
  if (volumes.size + mountedPaths.length === 0) throw noDataError(name)
  const paths = mergePaths(mountedPaths, nodes)
  const moving = [...services.keys()].flatMap((id) => state.services.get(id) ?? [])
  for (const { path, use, info } of paths.filter((each) => each.use !== 'system'))
    for (const side of use === 'write' || use === 'read'
      ? (['source', 'target'] as const)
      : (['target'] as const))
      assertMounted(
        { path, hostname: nodes[side].hostname, info: info[side], services: moving },
        state.dataFacts,
      )
  const written = paths.filter(({ use }) => use === 'write')
  for (const path of written)
    for (const user of await findUsers('target', path))
      if (!services.has(user.id) && (await locate(user.id)).nodeIds.includes(target.id))
        throw usedOnTargetError(`The service ${user.name}`, path.path, target.hostname)
  const recordedPaths: MoveRecord['paths'] = []
  for (const each of paths) {
    const { path, use } = each
    const isOnlyUser =
      use === 'read' && (await findUsers('source', each)).every((user) => services.has(user.id))
    recordedPaths.push({ path, use, isLeft: use === 'write' || isOnlyUser })
  }
  const boundPaths = new Map(
    mountedPaths.flatMap(({ volume, path }) => (volume === null ? [] : [[volume, path]])),
  )
  const record: MoveRecord = {
    kind: 'service.move',
    id,
    phase: 'copying',
    keepsCopies: false,
    stackFile: action.stackFile,
    nodes: { source: describeNode(source, state), target: describeNode(target, state) },
    volumes: [...volumes].map((volume) => ({ source: volume, target: volume })),
    paths: recordedPaths,
    boundVolumes: [...boundPaths].map(([volume, path]) => ({ name: volume, path })),
    services: [...services.values()].map(({ moved }) => moved),
  }
  assertNotMoving(record, tools)
  return {
    record,
    requested,
    services: [...services.values()],
    nodes,
    engines,
    staleVolumes: [...staleVolumes],
    paths,
  }
}

export async function checkMove(plan: MovePlan, context: Context): Promise<void> {
  const { record, engines, staleVolumes, paths } = plan
  const { engine, tools, signal } = context
  const written = paths.flatMap(({ path, use, info }) =>
    use === 'write' ? [path, info.target.realPath] : [],
  )
  const [proposal] = await awaitAll([
    proposeStops(
      record.services.map(({ id }) => id),
      context,
    ),
    assertNoOtherWriters(engines.source, record, signal),
    assertUnusedOnTarget(engines.target, record, [...staleVolumes, ...written], async () => engine, signal),
  ])
  await tools.preflight(proposal, context)
}

/** The volumes and host paths that may need to move with the service. */
function listData({ Spec }: RawService): string[] {
  const summary = summarizeSpec(Spec)
  return [...localData(summary), ...(summary.readOnlyPaths ?? []), ...summary.written.filter(isHostPath)]
}

const noDataError = (service: string): AppError =>
  conflictError(
    `${service} has no local volume or host folder to move.`,
    'To run the service on another node, edit its constraints.',
  )

function assertMovable({ ID, Spec, UpdateStatus }: RawService, state: ClusterState, reason = ''): void {
  const { Name: name } = Spec
  if (!Spec.Mode.Replicated)
    throw conflictError(
      `${name} is a global service or a job, so it cannot be stopped for the move.${reason}`,
      'Remove that service, or unmount the data from it.',
    )
  const service = state.services.get(ID)
  // Docker keeps monitoring the update of a migration that has finished.
  if (
    ['updating', 'rollback_started'].includes(UpdateStatus?.State ?? '') &&
    !(service && isIdleRunOnce(service))
  )
    throw conflictError(`${name} is being updated.`, 'Wait until the update has finished.')
  const dataNodes = service?.withoutData.map(({ node }) => node) ?? []
  if (dataNodes.length > 0)
    throw conflictError(
      `${name} is running without its data, which is on ${nodeNames(dataNodes, state.nodes)}.`,
      'First pin the service to the node whose data it should use. Overview offers both choices.',
    )
}

/** Returns the IDs of the nodes that have, or may have, the service's data. */
async function findDataNodes(
  service: RawService,
  state: ClusterState,
  { engine, tools, signal }: Context,
): Promise<readonly string[]> {
  const { ID, Spec } = service
  const tasks = replicasOf(Spec) === 0 ? [] : await readMountedTasks(engine, { service: [ID] }, signal)
  const ids = locateData(tasks)?.nodes
  if (ids !== undefined) return ids
  const { constraints, localVolumes } = summarizeSpec(Spec)
  const allowed = [...state.nodes.values()]
    .filter((node) => meetsConstraints(node, constraints))
    .map(({ id }) => id)
  // A node that did not respond stays in the list, because it may have the data.
  if (localVolumes.length > 0) {
    const found = await tools.findVolumes(localVolumes, allowed, signal)
    const readNodes = new Set(found.keys())
    const live = localVolumes.flatMap((name) => {
      const copies = [...found].flatMap(([nodeId, volumes]) =>
        volumes.some((each) => each.name === name)
          ? { nodeId, driver: 'local', options: {}, isUsed: false }
          : [],
      )
      return findLiveCopies({ name, services: [{ id: ID }], copies, readNodes }, state).liveNodes
    })
    return [...new Set([...live, ...allowed.filter((id) => !readNodes.has(id))])]
  }
  const withoutData = new Set<string>()
  await forEachConcurrent(allowed.length > 1 ? allowed : [], MAX_PARALLEL_INSPECTIONS, async (id) => {
    const host = await tools.nodeHost(id, signal).catch(() => null)
    const found = host && [...(await inspectHostPaths(host, listData(service), signal)).values()]
    if (found?.some(({ kind }) => kind === 'missing') === true) withoutData.add(id)
  })
  return allowed.filter((id) => !withoutData.has(id))
}

function getOnlyNode(name: string, ids: readonly string[], { nodes }: ClusterState): SwarmNode {
  if (ids.length > 1)
    throw conflictError(
      `${name} may have data on ${nodeNames(ids, nodes)}. Data from different nodes cannot be merged.`,
      'Add a placement constraint that restricts the service to the node with the current data. Then move the service.',
    )
  const node = nodes.get(ids[0] ?? '')
  if (node !== undefined) return node
  throw conflictError(
    `${name}’s data was not found on any node that the service is allowed to run on.`,
    'Check the service’s constraints, or restore a backup.',
  )
}

function describeService(
  { ID: id, Spec: spec }: RawService,
  { source, target }: MovePlan['nodes'],
  { nodes, services }: ClusterState,
  tools: MoveTools,
): MovedService {
  const { Name: name } = spec
  const originalConstraints = constraintsWithoutPin(spec, tools.replicaJournal.pins?.get(id) ?? null)
  const retainedConstraints = originalConstraints.filter(
    (each) =>
      isImageConstraint(each) || each.startsWith('node.platform.') || meetsConstraints(target, [each]),
  )
  const targetSpec = withConstraints(
    spec,
    retainedConstraints.filter((each) => !isImageConstraint(each)),
  )
  const [obstacle] = findUnschedulable([{ name, spec: targetSpec }], [target], `${target.hostname} cannot`)
  if (obstacle !== undefined) throw nodeError(obstacle.message)
  if (originalConstraints.some(isImageConstraint) && source.architecture !== target.architecture)
    throw nodeError(
      `${name}’s image was built for ${source.architecture}, but ${target.hostname} is ${target.architecture}.`,
    )
  const constraints = {
    source: originalConstraints,
    target: [...new Set([...retainedConstraints, constraintFor(target, nodes)])],
  }
  const current = services.get(id)
  // A start would run a migration again.
  const replicas = current && isIdleRunOnce(current) ? 0 : (replicasOf(spec) ?? 0)
  return { id, name, replicas, constraints }
}

function describeNode(node: SwarmNode, { nodes }: ClusterState): MoveRecord['nodes'][Side] {
  return { id: node.id, hostname: node.hostname, reference: nodeReference(node, nodes) }
}
