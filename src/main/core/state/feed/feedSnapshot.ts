// Pure functions that apply a poll result to a snapshot and return the next snapshot.
import type { Network } from '#shared/model/swarm/network.ts'
import type { NodeAccess, SwarmNode } from '#shared/model/swarm/node.ts'
import { localData, type Service, TEMPORARY_LABEL } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { clusterTime, countStates, selectRetainedTasks, type ClusterState } from '../clusterState.ts'
import { noDataFacts, type DataFacts } from '../health/dataFacts.ts'
import { evaluateService } from '../health/evaluateService.ts'
import { updateExits, noExits, withRestarts, type Exits } from '../health/restarts.ts'
import { reuseIfEqual, reuseMapById, reuseList } from './reuseUnchanged.ts'
import { failedBeforeUpdate } from '../health/previousVersion.ts'

/** The published state, plus the full task history from which health and counts are derived. */
export interface FeedSnapshot {
  readonly state: ClusterState
  /** All tasks in Docker's history, by service id. Sorted by slot, then newest first. */
  readonly tasksOf: ReadonlyMap<string, readonly Task[]>
  /** Unexpected task exits by service id, including tasks that Docker has since pruned. */
  readonly exitsOf: ReadonlyMap<string, Exits>
  /** The source of `SwarmNode.access`, by node id. */
  readonly accessOf?: ReadonlyMap<string, NodeAccess> | undefined
}

export function withNodes(snapshot: FeedSnapshot, nodes: readonly SwarmNode[]): FeedSnapshot {
  const former = Map.groupBy(snapshot.state.dataFacts?.formerNodes ?? [], ({ successor }) => successor)
  const completed = nodes.map((node) => {
    const access = snapshot.accessOf?.get(node.id)
    const formerEntries = former.get(node.id)?.map(({ id, labels, hasData }) => ({ id, labels, hasData }))
    const withAccess = access === node.access ? node : { ...node, access }
    return formerEntries === node.formerEntries ? withAccess : { ...withAccess, formerEntries }
  })
  return withState(snapshot, { nodes: reuseMapById(snapshot.state.nodes, completed) })
}

export const withNodeAccess = (snapshot: FeedSnapshot, accessOf: FeedSnapshot['accessOf']): FeedSnapshot =>
  snapshot.accessOf === accessOf
    ? snapshot
    : withNodes({ ...snapshot, accessOf }, [...snapshot.state.nodes.values()])

export function withNetworks(snapshot: FeedSnapshot, polled: readonly Network[]): FeedSnapshot {
  const networks = reuseMapById(snapshot.state.networks, polled)
  if (networks === snapshot.state.networks) return snapshot
  const services = [...snapshot.state.services.values()].map((each) => withHostNetwork(each, networks))
  return withState(snapshot, { networks, services: reuseMapById(snapshot.state.services, services) })
}

/** A service refers to the `host` network by a swarm-scoped ID that GET /networks does not list. */
function withHostNetwork(service: Service, networks: ClusterState['networks']): Service {
  const ids = service.networks
  const isHost =
    networks.size > 0 &&
    ids.length === 1 &&
    ids.every((id) => (networks.get(id)?.driver ?? 'host') === 'host')
  if (isHost === (service.usesHostNetwork === true)) return service
  const { usesHostNetwork: _, ...others } = service
  return isHost ? { ...others, usesHostNetwork: true } : others
}

/** Reevaluates the services that keep data on a node. */
export function withDataFacts(snapshot: FeedSnapshot, dataFacts: DataFacts, now: number): FeedSnapshot {
  if ((snapshot.state.dataFacts ?? noDataFacts) === dataFacts) return snapshot
  const affected = [...snapshot.state.services.values()].filter(
    ({ data, declaredData = data }) => localData(declaredData).length > 0,
  )
  const next = withNodes(withState(snapshot, { dataFacts }), [...snapshot.state.nodes.values()])
  return withServices(next, affected, null, now)
}

/**
 * Applies polled services to the snapshot.
 * @param changed the services that are new or have changed
 * @param existingIds the IDs of all existing services. Any other service is removed. Pass null to remove none.
 * @param now the current time in milliseconds
 */
export function withServices(
  snapshot: FeedSnapshot,
  changed: readonly Service[],
  existingIds: Pick<ReadonlySet<string>, 'has'> | null,
  now: number,
): FeedSnapshot {
  const before = snapshot.state.services
  const removedIds = existingIds === null ? [] : [...before.keys()].filter((id) => !existingIds.has(id))
  const updated = changed
    .filter((service) => before.has(service.id) || !isTemporary(service, now))
    .map((service) => withHostNetwork(service, snapshot.state.networks))
    .map((service) => reuseIfEqual(before.get(service.id), withHealth(snapshot, service, now)))
    .filter((service) => service !== before.get(service.id))
  if (updated.length === 0 && removedIds.length === 0) return snapshot
  const services = new Map(before)
  for (const service of updated) services.set(service.id, service)
  for (const id of removedIds) services.delete(id)
  return withoutTasks(withState(snapshot, { services }), removedIds)
}

/** An older temporary service was left behind. It is listed, so that the user can remove it. */
const MAX_TEMPORARY_AGE_MS = 60 * 60_000

const isTemporary = ({ labels, stack, createdAt }: Service, now: number): boolean =>
  TEMPORARY_LABEL in labels && stack === null && now - Date.parse(createdAt) < MAX_TEMPORARY_AGE_MS

/**
 * Applies the polled tasks of some services and reevaluates their health.
 * @param now the current time in milliseconds
 * @param all the tasks of every service. Pass it if `polledTasks` is only one chunk of a larger poll result.
 */
export function withTasks(
  snapshot: FeedSnapshot,
  polledTasks: ReadonlyMap<string, readonly Task[]>,
  now: number,
  all?: ReadonlyMap<string, readonly Task[]>,
): { readonly snapshot: FeedSnapshot; readonly changed: ReadonlySet<string> } {
  const updated = new Map<string, readonly Task[]>()
  const exitsOf = new Map(snapshot.exitsOf)
  const { nodes, info } = snapshot.state
  const history = info?.taskHistory ?? 5
  const currentTasks = function* (): Iterable<Task> {
    for (const task of snapshot.state.tasks.values()) if (!polledTasks.has(task.serviceId)) yield task
    for (const list of (all ?? polledTasks).values()) yield* list
  }
  for (const [id, newest] of polledTasks) {
    const before = snapshot.tasksOf.get(id)
    const list = withStartTimes(newest, before)
    const service = snapshot.state.services.get(id)
    const exits = exitsOf.get(id) ?? noExits
    const context = { before, history, nodes, currentTasks }
    const known = service === undefined ? exits : updateExits(exits, service, list, context)
    // Skip services without exits to save memory. There may be thousands of such services.
    if (known !== noExits) exitsOf.set(id, known)
    const after = reuseList(before, withRestarts(list, known))
    if (after !== before) updated.set(id, after)
  }
  const changed = new Set(updated.keys())
  let known = snapshot
  if (changed.size > 0) {
    const tasksOf = new Map(snapshot.tasksOf)
    for (const [id, tasks] of updated) tasksOf.set(id, tasks)
    known = withRetainedTasks({ ...snapshot, tasksOf, exitsOf }, changed, snapshot.tasksOf)
  }
  // Reevaluate unchanged services too, because "starting" and "crash looping" depend on the time.
  const affected = [...polledTasks.keys()]
    .map((id) => known.state.services.get(id))
    .filter((service) => service !== undefined)
  return { snapshot: withServices(known, affected, null, now), changed }
}

/**
 * Copies task start times from the previous poll. Docker reports only the time of a task's last state change,
 * so the start time would otherwise be lost when the task exits.
 */
function withStartTimes(tasks: readonly Task[], before: readonly Task[] = []): readonly Task[] {
  const startTimes = new Map(
    before.flatMap(({ id, startedAt }) => (startedAt === null ? [] : [[id, startedAt]])),
  )
  if (startTimes.size === 0) return tasks
  return tasks.map((task) => {
    const startedAt = task.startedAt ?? startTimes.get(task.id) ?? null
    return startedAt === task.startedAt ? task : { ...task, startedAt }
  })
}

/** @param before the previous tasks of the changed services */
function withRetainedTasks(
  snapshot: FeedSnapshot,
  changed: ReadonlySet<string>,
  before: FeedSnapshot['tasksOf'],
): FeedSnapshot {
  const tasks = omitServiceTasks(snapshot.state.tasks, changed, before)
  const taskStates = new Map(snapshot.state.taskStates)
  for (const id of changed) {
    if (!snapshot.state.services.has(id)) continue
    const all = snapshot.tasksOf.get(id) ?? []
    for (const task of selectRetainedTasks(all)) tasks.set(task.id, task)
    taskStates.set(id, countStates(all))
  }
  return withState(snapshot, { tasks, taskStates })
}

function withoutTasks(snapshot: FeedSnapshot, removedIds: readonly string[]): FeedSnapshot {
  if (removedIds.length === 0) return snapshot
  const ids = new Set(removedIds)
  const without = <T>(map: ReadonlyMap<string, T>): Map<string, T> =>
    new Map([...map].filter(([id]) => !ids.has(id)))
  const tasks = omitServiceTasks(snapshot.state.tasks, ids, snapshot.tasksOf)
  const next = withState(snapshot, { tasks, taskStates: without(snapshot.state.taskStates) })
  return { ...next, tasksOf: without(snapshot.tasksOf), exitsOf: without(snapshot.exitsOf) }
}

/** Copies the map and deletes by task ID, which is faster than filtering up to 100,000 tasks. */
function omitServiceTasks(
  tasks: ClusterState['tasks'],
  services: Iterable<string>,
  tasksOf: FeedSnapshot['tasksOf'],
): Map<string, Task> {
  const remaining = new Map(tasks)
  for (const id of services) for (const task of tasksOf.get(id) ?? []) remaining.delete(task.id)
  return remaining
}

/** Computes the service's health. Uses Docker's replica counts until the tasks are loaded. */
function withHealth(snapshot: FeedSnapshot, service: Service, now: number): Service {
  const tasks = snapshot.tasksOf.get(service.id)
  if (tasks === undefined) return service
  const exits = snapshot.exitsOf.get(service.id) ?? noExits
  const before = snapshot.state.services.get(service.id)
  // The result is carried over, because a crash loop soon pushes the earlier tasks out of Docker's history.
  const isPreviousBroken =
    (before?.isPreviousBroken === true && before.update.startedAt === service.update.startedAt) ||
    failedBeforeUpdate(service, tasks)
  return evaluateService(isPreviousBroken ? { ...service, isPreviousBroken } : service, tasks, {
    nodes: snapshot.state.nodes,
    exits,
    previous: before,
    dataFacts: snapshot.state.dataFacts,
    clockAhead: snapshot.state.info?.clockAhead,
    now: clusterTime(snapshot.state.info, now),
  })
}

const withState = (snapshot: FeedSnapshot, patch: Partial<ClusterState>): FeedSnapshot => ({
  ...snapshot,
  state: { ...snapshot.state, ...patch },
})
