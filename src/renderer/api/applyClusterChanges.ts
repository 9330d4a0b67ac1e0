// Applies the changes from the cluster stream to an immutable snapshot of the cluster. An update is ignored
// if its version is older than that of the stored object.
import { byName } from '#shared/text/naturalSort.ts'
import type { AppErrorData } from '#shared/errors.ts'
import type { ClusterChange, ClusterHealth, ClusterInfo } from '#shared/state/cluster.ts'
import type { LinkState } from '#shared/model/connection.ts'
import type { Network } from '#shared/model/swarm/network.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'

/** A cluster's objects, as lists for tables and as maps for lookups. */
export interface ClusterObjects {
  readonly info: ClusterInfo | null
  readonly health: ClusterHealth | null
  readonly nodes: readonly SwarmNode[]
  readonly services: readonly Service[]
  readonly networks: readonly Network[]
  readonly nodesById: ReadonlyMap<string, SwarmNode>
  readonly servicesById: ReadonlyMap<string, Service>
  readonly networksById: ReadonlyMap<string, Network>
  /** Tasks are stored per service and per node. A list of all tasks would be too slow to copy on every change. */
  readonly tasksByService: ReadonlyMap<string, readonly Task[]>
  /** Tasks that are not assigned to a node are stored under the key `-`. */
  readonly tasksByNode: ReadonlyMap<string, readonly Task[]>
}

/**
 * Pages render the `shown` snapshot. After the stream resets, new data is collected in `next`, which
 * replaces `shown` once it has fully loaded.
 */
export interface SnapshotState {
  readonly shown: ClusterObjects
  readonly next: ClusterObjects | null
  /** True once the initial load has finished. */
  readonly synced: boolean
  readonly asOf: string | null
  readonly link: LinkState | null
  readonly problem: AppErrorData | null
}

export const noObjects: ClusterObjects = {
  info: null,
  health: null,
  nodes: [],
  services: [],
  networks: [],
  nodesById: new Map(),
  servicesById: new Map(),
  networksById: new Map(),
  tasksByService: new Map(),
  tasksByNode: new Map(),
}

export const emptySnapshot: SnapshotState = {
  shown: noObjects,
  next: null,
  synced: false,
  asOf: null,
  link: null,
  problem: null,
}

/**
 * Applies changes, oldest first. After the stream resets, `shown` keeps the old snapshot and its `asOf`
 * time until the new snapshot has loaded. A reconnect therefore never empties the page.
 */
export function applyClusterChanges(state: SnapshotState, changes: readonly ClusterChange[]): SnapshotState {
  return coalesceChanges(changes).reduce(applyChange, state)
}

/**
 * Merges consecutive changes into one, because each applied change copies the maps. Changes that remove
 * objects are never merged, and a reset starts a new group.
 */
function coalesceChanges(changes: readonly ClusterChange[]): readonly ClusterChange[] {
  const all: ClusterChange[] = []
  for (const change of changes) {
    const last = all.at(-1)
    if (last === undefined || change.reset || last.removed !== undefined || change.removed !== undefined)
      all.push(change)
    else all[all.length - 1] = mergeChanges(last, change)
  }
  return all
}

function mergeChanges(change: ClusterChange, added: ClusterChange): ClusterChange {
  const concat = <T>(one: T[] | undefined, other: T[] | undefined) =>
    one === undefined || other === undefined ? (other ?? one) : [...one, ...other]
  const [nodes, services] = [concat(change.nodes, added.nodes), concat(change.services, added.services)]
  const [tasks, networks] = [concat(change.tasks, added.tasks), concat(change.networks, added.networks)]
  return {
    ...change,
    ...added,
    reset: change.reset,
    asOf: added.asOf ?? change.asOf,
    ...(nodes && { nodes }),
    ...(services && { services }),
    ...(tasks && { tasks }),
    ...(networks && { networks }),
  }
}

function applyChange(state: SnapshotState, change: ClusterChange): SnapshotState {
  const base = change.reset ? noObjects : (state.next ?? state.shown)
  const objects = mergeObjects(base, change)
  const isLoading = !change.synced && (change.reset || state.next !== null)
  const connectionStatus = {
    link: change.link ?? state.link,
    problem: change.problem === undefined ? state.problem : change.problem,
  }
  // Keep the current data on screen while a new snapshot loads. There can be data even on the first load,
  // because the backend sends the service list of a large swarm early.
  const hasPreviousData =
    state.synced || (change.reset ? state.shown.services.length > 0 : state.next !== state.shown)
  if (isLoading && hasPreviousData) return { ...state, ...connectionStatus, next: objects }
  return {
    shown: objects,
    next: isLoading ? objects : null,
    synced: state.synced || change.synced,
    asOf: change.asOf ?? (change.reset ? null : state.asOf),
    ...connectionStatus,
  }
}

interface Versioned {
  readonly id: string
  readonly version?: number
}

function mergeObjects(base: ClusterObjects, change: ClusterChange): ClusterObjects {
  const nodesById = mergeMap(base.nodesById, change.nodes, change.removed?.nodes)
  const servicesById = mergeMap(base.servicesById, change.services, change.removed?.services)
  const networksById = mergeMap<Network>(base.networksById, change.networks, change.removed?.networks)
  const taskChanges = findChangedTasks(base.tasksByService, change)
  return {
    info: change.info ?? base.info,
    health: change.health ?? base.health,
    nodesById,
    servicesById,
    networksById,
    nodes: updateSortedList(base.nodes, base.nodesById, nodesById, (each) => each.hostname),
    services: updateSortedList(base.services, base.servicesById, servicesById, (each) => each.name),
    networks: updateSortedList(base.networks, base.networksById, networksById, (each) => each.name),
    tasksByService: updateTaskGroups(base.tasksByService, taskChanges, (each) => each.serviceId),
    tasksByNode: updateTaskGroups(base.tasksByNode, taskChanges, (each) => each.nodeId ?? '-'),
  }
}

/** Returns `base` if nothing changed. Ignores objects that are older than the known version. */
function mergeMap<T extends Versioned>(
  base: ReadonlyMap<string, T>,
  incoming: readonly T[] | undefined,
  removed: readonly string[] | undefined,
): ReadonlyMap<string, T> {
  let merged: Map<string, T> | null = null
  for (const id of removed ?? []) if (base.has(id)) (merged ??= new Map(base)).delete(id)
  for (const each of incoming ?? []) {
    const stored = (merged ?? base).get(each.id)
    const isOlder =
      stored?.version !== undefined && each.version !== undefined && each.version < stored.version
    if (!isOlder) (merged ??= new Map(base)).set(each.id, each)
  }
  return merged ?? base
}

interface TaskChange {
  readonly before: Task | undefined
  readonly after: Task | undefined
}

function findChangedTasks(
  byService: ClusterObjects['tasksByService'],
  change: ClusterChange,
): readonly TaskChange[] {
  const incoming = change.tasks ?? []
  const removed = new Set(change.removed?.tasks)
  const before = new Map<string, Task>()
  for (const serviceId of new Set(incoming.map((each) => each.serviceId)))
    for (const task of byService.get(serviceId) ?? []) before.set(task.id, task)
  if (removed.size > 0)
    for (const tasks of byService.values())
      for (const task of tasks) if (removed.has(task.id)) before.set(task.id, task)
  const after = mergeMap(before, incoming, [...removed])
  return [...new Set([...incoming.map(({ id }) => id), ...removed])]
    .map((id) => ({ before: before.get(id), after: after.get(id) }))
    .filter((each) => each.before !== each.after)
}

export function* allTasks(groups: ReadonlyMap<string, readonly Task[]>): Iterable<Task> {
  for (const tasks of groups.values()) yield* tasks
}

/** Rebuilds only the groups with changed tasks. The other groups keep the same array reference. */
function updateTaskGroups(
  groups: ReadonlyMap<string, readonly Task[]>,
  taskChanges: readonly TaskChange[],
  keyOf: (task: Task) => string,
): ReadonlyMap<string, readonly Task[]> {
  if (taskChanges.length === 0) return groups
  const removedByGroup = Map.groupBy(
    taskChanges.flatMap(({ before }) => before ?? []),
    keyOf,
  )
  const addedByGroup = Map.groupBy(
    taskChanges.flatMap(({ after }) => after ?? []),
    keyOf,
  )
  const next = new Map(groups)
  for (const key of new Set([...removedByGroup.keys(), ...addedByGroup.keys()])) {
    const removedTasks = new Set(removedByGroup.get(key))
    const remainingTasks = (groups.get(key) ?? []).filter((each) => !removedTasks.has(each))
    const group = insertSorted(remainingTasks, addedByGroup.get(key) ?? [])
    if (group.length === 0) next.delete(key)
    else next.set(key, group)
  }
  return next
}

/** Inserts tasks into a sorted list by binary search. A full sort would need many slow name comparisons. */
function insertSorted(group: readonly Task[], added: readonly Task[]): readonly Task[] {
  if (added.length === 0) return group
  const sorted = added.toSorted(bySlot)
  const joined: Task[] = []
  let next = 0
  for (const task of sorted) {
    let [low, high] = [next, group.length]
    while (low < high) {
      const middle = (low + high) >> 1
      const other = group[middle]
      if (other !== undefined && bySlot(other, task) <= 0) low = middle + 1
      else high = middle
    }
    joined.push(...group.slice(next, low), task)
    next = low
  }
  return [...joined, ...group.slice(next)]
}

/**
 * Sorts tasks by name, and then newest first. Tasks of the same service are compared by slot number first,
 * which is faster than comparing their names.
 */
function bySlot(a: Task, b: Task): number {
  const isSameService = a.serviceId === b.serviceId && a.slot !== null && b.slot !== null
  const order = isSameService ? Number(a.slot) - Number(b.slot) : 0
  return order || byName(a.name, b.name) || (a.createdAt < b.createdAt ? 1 : -1)
}

/** Returns the map's values sorted by name. Sorts again only if an object was added, removed or renamed. */
function updateSortedList<T extends Versioned>(
  list: readonly T[],
  before: ReadonlyMap<string, T>,
  after: ReadonlyMap<string, T>,
  textOf: (value: T) => string,
): readonly T[] {
  if (after === before) return list
  const updatedList = list.flatMap((each) => {
    const current = after.get(each.id)
    return current !== undefined && textOf(current) === textOf(each) ? [current] : []
  })
  if (updatedList.length === after.size && list.length === after.size) return updatedList
  return [...after.values()].sort((a, b) => byName(textOf(a), textOf(b)))
}
