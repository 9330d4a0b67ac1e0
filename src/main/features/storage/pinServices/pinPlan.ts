// Decides which constraints pin a service to a node. Rejects a pin that would stop the service or strand its data.
import type { ActionOf } from '#shared/actions/index.ts'
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { isUpdateInProgress, localData, type Service } from '#shared/model/swarm/service.ts'
import { isHostPath, isInFolder } from '#shared/storage/hostPaths.ts'
import { meetsConstraints } from '#shared/swarm/constraintMatch.ts'
import { namesNode, ownConstraints } from '#shared/swarm/dataPin.ts'
import { findPlacementFailure } from '#shared/swarm/placement.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { SpecPair } from '#core/actions/actionTools.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import { formatList } from '#core/actions/previewText.ts'
import { toAppError } from '#core/docker/toAppError.ts'
import { inspectHostPaths } from '#core/hosts/inspectHostPaths.ts'
import { forEachConcurrent } from '#core/jobs/forEachConcurrent.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { readService, replicasOf, type RawService } from '#core/state/read/rawService.ts'
import { constraintFor, locateData, nodeNames, readMountedTasks, toPlaceable } from '../../services/index.ts'
import { conflictError } from '../moveService/planData.ts'
import { constraintsWithoutPin, withConstraints } from '../temporaryConstraints.ts'
import { canUnpin, findUnpinRisk } from '#shared/state/unpin.ts'

export type PinAction = ActionOf<'service.pin' | 'service.unpin'>
type PinRequest = PinAction['pins'][number]

export interface PlannedPin {
  readonly name: string
  readonly raw: RawService
  readonly node: SwarmNode
  /** Neither spec has temporary constraints. */
  readonly specs: SpecPair
  readonly moves: boolean
  /** The IDs of the nodes with a copy of the data that the service will not use. */
  readonly otherCopies: readonly string[]
  readonly runningTasks: readonly string[]
  /** Set if the service returns to data that may no longer exist, or if it has a reason to stay pinned. */
  readonly warning?: string | undefined
}

/** Whether the service waits for its node, and so starts elsewhere without its pin. */
export const isStranded = ({ node, raw }: PlannedPin): boolean =>
  (node.state === 'down' || node.availability === 'drain') && replicasOf(raw.Spec) !== 0

interface PinFailure {
  readonly name: string
  readonly error: AppError
}

export const MAX_PARALLEL_REQUESTS = 4
export const NODE_TIMEOUT_MS = 10_000

/** Throws if no service can be pinned, or if services that share data would be separated. */
export async function planPins(action: PinAction, context: ActionContext) {
  const state = await context.tools.clusterState(context.signal)
  const isDecision = action.kind === 'service.pin' && action.inPlace !== true
  const requests = isDecision ? addCompanions(action.pins, state, context) : action.pins
  const planned = new Map<string, PlannedPin>()
  const failures: PinFailure[] = []
  await forEachConcurrent(requests, MAX_PARALLEL_REQUESTS, async (request) => {
    try {
      const pin = await planPin(request, action, state, context)
      planned.set(pin.raw.ID, pin)
    } catch (error) {
      failures.push({ name: request.service, error: toAppError(error, request.service) })
    }
  })
  const pins = [...planned.values()].toSorted((a, b) => a.name.localeCompare(b.name))
  if (failures[0] && (pins.length === 0 || pins.some(({ moves }) => moves))) throw failures[0].error
  return { pins, failures, nodes: state.nodes }
}

/** Adds the services that left the same data on the same node. */
function addCompanions(pins: readonly PinRequest[], state: ClusterState, { tools }: ActionContext) {
  const scope = tools.caller.access?.stacks ?? null
  const strays = [...state.services.values()].filter(
    ({ withoutData, stack }) => withoutData.length > 0 && (scope === null || scope.names.has(stack ?? '')),
  )
  const requests = new Map(pins.map((pin) => [state.services.get(pin.service)?.name ?? pin.service, pin]))
  for (const [name, { node }] of requests) {
    const service = strays.find((each) => each.name === name)
    for (const other of strays) {
      if (service === undefined || requests.has(other.name) || !leftSameData(service, other)) continue
      if (other.withoutData.some((left) => [left.node, left.runsOn].includes(node)))
        requests.set(other.name, { service: other.name, node })
    }
  }
  return [...requests.values()]
}

const listLeftData = ({ withoutData, data }: Service) =>
  withoutData.flatMap(({ node, sources = localData(data) }) => sources.map((source) => ({ node, source })))

const leftSameData = (one: Service, other: Service): boolean =>
  listLeftData(one).some((a) =>
    listLeftData(other).some(
      (b) => a.node === b.node && (isInFolder(a.source, b.source) || isInFolder(b.source, a.source)),
    ),
  )

async function planPin(
  request: PinRequest,
  action: PinAction,
  { nodes, services }: ClusterState,
  context: ActionContext,
): Promise<PlannedPin> {
  const { engine, tools, signal } = context
  const raw = await readService(engine, request.service, signal)
  const { Name: name } = raw.Spec
  const node = nodes.get(request.node)
  if (node === undefined)
    throw new AppError('engine.notFound', `The node for ${name} is not in the swarm.`, {
      hint: 'Add the server to the swarm again, or restore a backup on another node.',
    })
  const tasks = await readMountedTasks(engine, { service: [raw.ID] }, signal)
  const runningTasks = tasks.flatMap(({ id, shouldRun, state }) =>
    shouldRun && state === 'running' ? id : [],
  )
  const service = services.get(raw.ID)
  const left = service?.withoutData ?? []
  await assertIdle(raw, left.length > 0 ? runningTasks : null, context)

  const temporary = tools.replicaJournal.pins?.get(raw.ID) ?? null
  const own = ownConstraints(constraintsWithoutPin(raw.Spec, temporary))
  const toSpecs = (next: string[]) =>
    [withConstraints(raw.Spec, own), withConstraints(raw.Spec, next)] as const
  const common = { name, raw, node, runningTasks }
  if (action.kind === 'service.unpin') {
    if (own.some((each) => namesNode(each) && !meetsConstraints(node, [each])))
      throw conflictError(`${name} is now pinned to another node.`, 'Edit its constraints instead.')
    return {
      ...common,
      specs: toSpecs(own.filter((each) => !namesNode(each))),
      moves: false,
      otherCopies: [],
      warning: service && canUnpin(service) ? findUnpinRisk(service) : undefined,
    }
  }

  // The task history of a stopped service is incomplete.
  const lastNodes = runningTasks.length > 0 ? [] : [...new Set(left.flatMap(({ runsOn }) => runsOn ?? []))]
  const current = lastNodes.length > 0 ? lastNodes : (locateData(tasks)?.nodes ?? [])
  if (!raw.Spec.Mode.Replicated || current.length > 1)
    throw conflictError(`${name} does not run on a single node.`, 'Edit its constraints instead.')
  const dataNodes = left.map((each) => each.node)
  if (action.inPlace === true && left.length > 0)
    throw conflictError(
      `${name} has left its data on ${nodeNames(dataNodes, nodes)}.`,
      'Open the service, and choose which copy it uses.',
    )
  const moves = !current.includes(node.id)
  if (moves && !dataNodes.includes(node.id))
    throw conflictError(
      `${name} does not run on ${node.hostname}.`,
      'Pin it to the node that it runs on, or move it with its data.',
    )
  // After a reinstall, the hostname would also describe the server that had the data.
  const isNameReused = left.some((each) => each.node !== node.id && each.hostname === node.hostname)
  const constraint = isNameReused ? `node.id==${node.id}` : constraintFor(node, nodes)
  const kept = own.filter((each) => !namesNode(each) || each.replaceAll(' ', '') === constraint)
  const specs = toSpecs(kept.some(namesNode) ? kept : [...kept, constraint])
  if (moves || runningTasks.length === 0) assertCanRun(node, specs[1])
  const warning = moves && service ? await checkData(node, service, context) : undefined
  const otherCopies = [...current, ...dataNodes].filter((id) => id !== node.id)
  return { ...common, specs, moves, otherCopies, warning }
}

/**
 * Any change resumes a paused update.
 * @param tasks if given, a paused update is accepted as long as it would replace none of these tasks
 */
async function assertIdle(
  { ID: id, Spec: { Name: name }, UpdateStatus: update }: RawService,
  tasks: readonly string[] | null,
  { engine, tools: { replicaJournal }, signal }: ActionContext,
): Promise<void> {
  const isInUse =
    replicaJournal.pins?.isHeld?.(id) === true || replicaJournal.findOriginal?.(id) !== undefined
  if (isInUse || isUpdateInProgress(update?.State))
    throw conflictError(`${name} is being changed.`, 'Wait until its update, move or backup has finished.')
  if (update?.State?.endsWith('paused') !== true) return
  const upToDate = await readMountedTasks(engine, { service: [id], '_up-to-date': ['true'] }, signal)
  if (tasks?.every((task) => upToDate.some((each) => each.id === task)) !== true)
    throw conflictError(
      `The update of ${name} is paused, and this change would resume it.`,
      'Roll the service back or fix its update first.',
    )
}

function assertCanRun(node: SwarmNode, spec: RawService['Spec']): void {
  const failure = findPlacementFailure(node, toPlaceable(spec.Name, spec))
  if (failure === null) return
  const remedy =
    node.state !== 'ready'
      ? `Start ${node.hostname} first. If it is lost, restore a backup.`
      : node.availability !== 'active'
        ? `Activate ${node.hostname} first.`
        : 'Change the service’s placement settings or the node’s labels first.'
  throw conflictError(`${spec.Name} could not start: ${failure.why}.`, remedy)
}

/**
 * Throws if the node has lost the data. Returns a warning if only some of the data was found, or if the node cannot
 * be inspected. A return deletes nothing, so it is still allowed then.
 */
async function checkData(
  node: SwarmNode,
  service: Service,
  { tools, signal }: ActionContext,
): Promise<string | undefined> {
  const sources = listLeftData(service).flatMap((each) => (each.node === node.id ? each.source : []))
  const { paths = [], names = [] } = Object.groupBy(sources, (each) => (isHostPath(each) ? 'paths' : 'names'))
  const volumes = (await tools.findVolumes(names, [node.id], signal)).get(node.id)
  const host =
    paths.length === 0
      ? null
      : await tools.nodeHost(node.id, withTimeout(signal, NODE_TIMEOUT_MS)).catch(() => null)
  const folders = host && (await inspectHostPaths(host, paths, signal))
  const missing = [
    ...names.filter((name) => volumes?.every((each) => each.name !== name)),
    ...paths.filter((path) => folders?.get(path)?.kind === 'missing'),
  ].filter((source) => !source.includes('{{'))
  // Docker creates a missing volume, so the service can still use its other data. A missing folder stops it.
  if (missing.length === sources.length || missing.some(isHostPath))
    throw conflictError(
      `${node.hostname} no longer has ${formatList(missing)}.`,
      `Restore a backup, or let ${service.name} stay on its current node.`,
    )
  if (missing.length > 0)
    return `${node.hostname} no longer has ${formatList(missing)}, so ${service.name} gets an empty volume instead.`
  const unchecked = [
    ...(volumes === undefined ? names : []),
    ...paths.filter((path) => (folders?.get(path)?.kind ?? 'unknown') === 'unknown'),
  ]
  return unchecked.length === 0
    ? undefined
    : `Swarmdeck cannot check whether ${node.hostname} still has ${formatList(unchecked)}.`
}
