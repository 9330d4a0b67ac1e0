// A pin is a temporary placement constraint. While a service's tasks are replaced, the pin keeps the service
// on the nodes that have its data. Adding or removing a pin restarts no tasks, because Swarm ignores a
// placement change if the task's node still qualifies (see IsTaskDirty in SwarmKit).
import { meetsConstraints } from '#shared/swarm/constraintMatch.ts'
import { textOf } from '#shared/util/json.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { shellLine } from '#shared/text/shellQuote.ts'
import type { Engine } from '#core/docker/engine.ts'
import { isNotFound, orNull } from '#core/docker/notFound.ts'
import { readService, replicasOf, type RawService, type RawSpec } from '#core/state/read/rawService.ts'
import type { Pin, PinJournal } from '#core/actions/actionTools.ts'
import {
  isPreviousTaskConstraint,
  splitUpdatePin,
  previousTaskConstraint,
  updateServiceSpec,
  readMountedTasks,
} from '../services/index.ts'
import { isTimer } from '#shared/services/taskExits.ts'
import { constraintsOf } from '#shared/services/dockerSpec.ts'
import { findBlamedTask } from '#core/state/health/pausedUpdate.ts'
import { normalizeService } from '#core/state/records/serviceRecord.ts'
import { isPausedByCancellation } from '#core/actions/serviceConvergence.ts'

type Nodes = ReadonlyMap<string, SwarmNode>

export const constraintsWithoutPin = (spec: RawSpec, pin: Pin | null): string[] =>
  constraintsOf(spec).filter((each) => pin?.constraints.includes(each) !== true)
export const withConstraints = (spec: RawSpec, constraints: readonly string[]): RawSpec => ({
  ...spec,
  TaskTemplate: {
    ...spec.TaskTemplate,
    Placement: { ...spec.TaskTemplate.Placement, Constraints: [...constraints] },
  },
})

const isUnmarked = (pin: Pin | null): boolean =>
  pin !== null && pin.constraints.length > 0 && !pin.constraints.some(isPreviousTaskConstraint)

/**
 * Returns a spec that constrains the service to `dataNodes`. The caller must update the service. The
 * constraint is recorded in the journal, where it replaces the service's previous entry.
 * @param isMarked whether a marker tells every installation that the pin is not a user's decision. A move omits
 * the marker, because its pin can become permanent. By default, the service's previous entry decides.
 */
export function addPin(
  { ID: id, Spec: spec }: RawService,
  dataNodes: readonly string[],
  nodes: Nodes,
  journal: PinJournal,
  { isMarked = !isUnmarked(journal.get(id)) } = {},
): RawSpec {
  const previousPin = journal.get(id)
  const userConstraints = constraintsWithoutPin(spec, previousPin)
  const allowedNodeIds = [...nodes.values()]
    .filter((node) => meetsConstraints(node, userConstraints))
    .map((node) => node.id)
  const pinnedNodeIds = allowedNodeIds.filter((node) => dataNodes.includes(node))
  const excludedNodeIds =
    pinnedNodeIds.length === 0 ? [] : allowedNodeIds.filter((node) => !dataNodes.includes(node))
  // Swarm constraints have no OR operator. To allow several nodes, exclude all the other nodes.
  const restrictions =
    pinnedNodeIds.length === 1 && excludedNodeIds.length > 0
      ? [`node.id==${pinnedNodeIds[0]}`]
      : excludedNodeIds.map((node) => `node.id!=${node}`)
  const constraints =
    isMarked && restrictions.length > 0 ? [previousTaskConstraint(), ...restrictions] : restrictions
  journal.add({ id, name: spec.Name, nodes: pinnedNodeIds, constraints })
  const isUnchanged = constraints.length === 0 && userConstraints.length === constraintsOf(spec).length
  return isUnchanged ? spec : withConstraints(spec, [...userConstraints, ...constraints])
}

/**
 * Records a pin for an update from the service's current spec to `after`.
 * @returns a function that adds the pin to either spec
 */
export function createUpdatePin(
  service: RawService,
  after: RawSpec,
  {
    dataNodes,
    nodes,
    runningTask,
  }: { dataNodes: readonly string[]; nodes: Nodes; runningTask: string | undefined },
  journal: PinJournal,
): (spec: RawSpec) => RawSpec {
  const previousPin = journal.get(service.ID)
  const own = (spec: RawSpec): string[] =>
    splitUpdatePin(constraintsOf(spec))[0].filter((each) => previousPin?.constraints.includes(each) !== true)
  const common = own(after).filter((each) => own(service.Spec).includes(each))
  const pinned = addPin({ ...service, Spec: withConstraints(after, common) }, dataNodes, nodes, journal)
  const constraints = [
    previousTaskConstraint(runningTask),
    ...constraintsOf(pinned).filter((each) => !own(after).includes(each) && !isPreviousTaskConstraint(each)),
  ]
  journal.add({ id: service.ID, name: service.Spec.Name, nodes: dataNodes, constraints })
  return (spec) => withConstraints(spec, [...new Set([...own(spec), ...constraints])])
}

/** Adds a temporary placement constraint to a service, without changing the rest of its spec. */
export async function pinService(
  engine: Engine,
  id: string,
  dataNodes: readonly string[],
  {
    nodes,
    journal,
    ...options
  }: { readonly nodes: Nodes; readonly journal: PinJournal; readonly isMarked?: boolean },
  signal: AbortSignal,
): Promise<void> {
  const apply = (service: RawService): RawSpec => addPin(service, dataNodes, nodes, journal, options)
  const current = await readService(engine, id, signal)
  // Skip no-op updates, which would overwrite the previous spec that a rollback uses.
  if (apply(current) !== current.Spec) await updateServiceSpec(engine, id, { apply }, signal)
}

/**
 * Removes a temporary placement constraint. If an unfinished service move still needs the constraint, this
 * function does nothing, and `releaseLater` removes the constraint after the move.
 */
export async function removePin(
  engine: Engine,
  pin: Pin,
  journal: PinJournal,
  signal: AbortSignal,
): Promise<void> {
  if (journal.isHeld?.(pin.id) === true) return
  try {
    const apply = ({ Spec }: RawService): RawSpec => withConstraints(Spec, constraintsWithoutPin(Spec, pin))
    const current = pin.constraints.length === 0 ? null : (await readService(engine, pin.id, signal)).Spec
    if (current !== null && constraintsOf(current).some((each) => pin.constraints.includes(each)))
      await updateServiceSpec(engine, pin.id, { apply }, signal)
  } catch (error) {
    if (!isNotFound(error)) throw error
  }
  journal.remove(pin.id)
}

export const removePinCommand = ({ name, constraints }: Pin): string =>
  shellLine([
    'docker',
    'service',
    'update',
    ...constraints.flatMap((each) => ['--constraint-rm', each]),
    name,
  ])

export type PinStatus =
  /** `starting`: the containers are starting or are waiting for their first health check. */
  | { readonly state: 'running' | 'starting' | 'removed' | 'stopped' }
  /** `blocked`: the service cannot start without manual intervention. */
  | { readonly state: 'waiting' | 'blocked'; readonly reason: string }
  | { readonly state: 'elsewhere'; readonly nodes: readonly string[] }

const MAX_FAILED_TASKS = 3

/** Checks whether the service is running on the nodes that it is pinned to. */
export async function checkPin(
  engine: Engine,
  pin: Pin,
  nodes: Nodes,
  signal: AbortSignal,
): Promise<PinStatus> {
  const service = await orNull(readService(engine, pin.id, signal))
  if (service === null) return { state: 'removed' }
  const replicas = replicasOf(service.Spec) ?? 0
  if (replicas === 0) return { state: 'stopped' }
  const update = service.UpdateStatus?.State ?? ''
  if (update === 'updating' || update === 'rollback_started')
    return { state: 'waiting', reason: 'its update is still running' }

  // If the service's constraints now exclude a pinned node, the service was moved on purpose, for example by
  // a restore. Do not expect tasks on that node.
  const expectedNodeIds = pin.nodes.filter((id) => {
    const node = nodes.get(id)
    return node === undefined || meetsConstraints(node, constraintsOf(service.Spec))
  })
  const tasks = await readMountedTasks(engine, { service: [pin.id] }, signal)
  // Removing the pin resumes a paused update, and Swarm could then move the remaining old tasks away from
  // their data. So a paused service keeps its pin, unless its only task has already been replaced.
  const message = service.UpdateStatus?.Message ?? ''
  const normalized = normalizeService(service)
  const hasRunEarly =
    findBlamedTask(message, tasks)?.state === 'complete' &&
    (isTimer(normalized) || normalized.restart !== 'any')
  const hasRecovered = replicas === 1 && (hasRunEarly || isPausedByCancellation(message, tasks))
  if (update.endsWith('paused') && !hasRecovered) return { state: 'blocked', reason: 'its update is paused' }
  const desiredTasks = tasks.filter(({ shouldRun }) => shouldRun)
  const misplacedTasks = desiredTasks.filter(
    ({ nodeId }) => nodeId !== '' && !expectedNodeIds.includes(nodeId),
  )
  if (expectedNodeIds.length > 0 && misplacedTasks.length > 0)
    return { state: 'elsewhere', nodes: [...new Set(misplacedTasks.map(({ nodeId }) => nodeId))] }

  // Prefer the update's start time, because UpdatedAt changes again when the update finishes.
  const changedAt = Date.parse(service.UpdateStatus?.StartedAt ?? textOf(service['UpdatedAt']))
  const recentTasks = tasks.filter(({ createdMs }) => createdMs >= changedAt)
  const isScheduled = desiredTasks.every(({ nodeId, error }) => nodeId !== '' || error !== '')
  const isOnAllNodes = (...states: readonly string[]): boolean => {
    const started = [
      ...desiredTasks.filter(({ state }) => states.includes(state)),
      ...recentTasks.filter(({ state }) => state === 'complete'),
    ]
    const count = new Set(started.map(({ nodeId }) => nodeId)).size
    return isScheduled && count >= Math.max(1, Math.min(replicas, expectedNodeIds.length))
  }
  if (isOnAllNodes('running')) return { state: 'running' }
  const failed = recentTasks.filter(({ state }) => state === 'failed' || state === 'rejected')
  if (failed.length >= MAX_FAILED_TASKS || (failed.length > 0 && desiredTasks.length === 0))
    return { state: 'blocked', reason: 'its tasks are failing' }
  if (isOnAllNodes('running', 'starting')) return { state: 'starting' }
  const [obstacle] = expectedNodeIds.flatMap((id) => describeObstacle(nodes.get(id)) ?? [])
  if (obstacle !== undefined) return { state: 'blocked', reason: obstacle }
  return { state: 'waiting', reason: 'its tasks have not started' }
}

function describeObstacle(node: SwarmNode | undefined): string | null {
  if (node === undefined) return 'the node that held its data was removed'
  if (node.state === 'down') return `${node.hostname} is down`
  return node.availability === 'active' ? null : `${node.hostname} is set to ${node.availability}`
}
