// Pure functions that apply a poll result to a snapshot and return the next snapshot.
import type { Network } from '../../../../shared/model/network.ts'
import type { SwarmNode } from '../../../../shared/model/node.ts'
import type { Service } from '../../../../shared/model/service.ts'
import type { Task } from '../../../../shared/model/task.ts'
import { clusterTime, countStates, keptTasks, type ClusterState } from '../clusterState.ts'
import { judgeService } from '../health/judgeService.ts'
import { exitsWith, noExits, withRestarts, type Exits } from '../health/restarts.ts'
import { keepSame, keepSameById, keepSameList } from './keepSame.ts'

/** The published state, plus the full task history from which health and counts are derived. */
export interface Picture {
  readonly state: ClusterState
  /** All tasks in Docker's history, by service id. Sorted by slot, then newest first. */
  readonly tasksOf: ReadonlyMap<string, readonly Task[]>
  /** Unexpected task exits by service id, including tasks that Docker has since pruned. */
  readonly exitsOf: ReadonlyMap<string, Exits>
}

export const withNodes = (picture: Picture, nodes: readonly SwarmNode[]): Picture =>
  withState(picture, { nodes: keepSameById(picture.state.nodes, nodes) })

export const withNetworks = (picture: Picture, networks: readonly Network[]): Picture =>
  withState(picture, { networks: keepSameById(picture.state.networks, networks) })

/**
 * @param changed new or changed services
 * @param present the ids of all existing services, or null if only some were polled
 * @param now milliseconds
 */
export function withServices(
  picture: Picture,
  changed: readonly Service[],
  present: Pick<ReadonlySet<string>, 'has'> | null,
  now: number,
): Picture {
  const before = picture.state.services
  const gone = present === null ? [] : [...before.keys()].filter((id) => !present.has(id))
  const renewed = changed
    .map((service) => keepSame(before.get(service.id), explain(picture, service, now)))
    .filter((service) => service !== before.get(service.id))
  if (renewed.length === 0 && gone.length === 0) return picture
  const services = new Map(before)
  for (const service of renewed) services.set(service.id, service)
  for (const id of gone) services.delete(id)
  return withoutTasks(withState(picture, { services }), gone)
}

/**
 * Applies the polled tasks of some services and reevaluates their health.
 * @param now milliseconds
 * @param all the current tasks of all services, if the snapshot does not have them yet
 */
export function withTasks(
  picture: Picture,
  read: ReadonlyMap<string, readonly Task[]>,
  now: number,
  all?: ReadonlyMap<string, readonly Task[]>,
): { readonly picture: Picture; readonly changed: ReadonlySet<string> } {
  const renewed = new Map<string, readonly Task[]>()
  const exitsOf = new Map(picture.exitsOf)
  const { nodes, info } = picture.state
  const history = info?.taskHistory ?? 5
  const present = function* (): Iterable<Task> {
    for (const task of picture.state.tasks.values()) if (!read.has(task.serviceId)) yield task
    for (const list of (all ?? read).values()) yield* list
  }
  for (const [id, newest] of read) {
    const before = picture.tasksOf.get(id)
    const list = withStarts(newest, before)
    const service = picture.state.services.get(id)
    const exits = exitsOf.get(id) ?? noExits
    const reading = { before, history, nodes, present }
    const known = service === undefined ? exits : exitsWith(exits, service, list, reading)
    // Store no empty entries: there may be thousands of services, and most have no exits.
    if (known !== noExits) exitsOf.set(id, known)
    const after = keepSameList(before, withRestarts(list, known))
    if (after !== before) renewed.set(id, after)
  }
  const changed = new Set(renewed.keys())
  let known = picture
  if (changed.size > 0) {
    const tasksOf = new Map(picture.tasksOf)
    for (const [id, tasks] of renewed) tasksOf.set(id, tasks)
    known = withKept({ ...picture, tasksOf, exitsOf }, changed, picture.tasksOf)
  }
  // Reevaluate unchanged services too, because "starting" and "crash looping" depend on the time.
  const explained = [...read.keys()]
    .map((id) => known.state.services.get(id))
    .filter((service) => service !== undefined)
  return { picture: withServices(known, explained, null, now), changed }
}

/** Docker reports only when a task entered its current state, so carry the start time over. */
function withStarts(tasks: readonly Task[], before: readonly Task[] = []): readonly Task[] {
  const ran = new Map(before.flatMap(({ id, startedAt }) => (startedAt === null ? [] : [[id, startedAt]])))
  if (ran.size === 0) return tasks
  return tasks.map((task) => {
    const startedAt = task.startedAt ?? ran.get(task.id) ?? null
    return startedAt === task.startedAt ? task : { ...task, startedAt }
  })
}

/** @param before the tasks that the changed services had */
function withKept(picture: Picture, changed: ReadonlySet<string>, before: Picture['tasksOf']): Picture {
  const tasks = withoutThose(picture.state.tasks, changed, before)
  const taskStates = new Map(picture.state.taskStates)
  for (const id of changed) {
    if (!picture.state.services.has(id)) continue
    const all = picture.tasksOf.get(id) ?? []
    for (const task of keptTasks(all)) tasks.set(task.id, task)
    taskStates.set(id, countStates(all))
  }
  return withState(picture, { tasks, taskStates })
}

function withoutTasks(picture: Picture, gone: readonly string[]): Picture {
  if (gone.length === 0) return picture
  const ids = new Set(gone)
  const without = <T>(map: ReadonlyMap<string, T>): Map<string, T> =>
    new Map([...map].filter(([id]) => !ids.has(id)))
  const tasks = withoutThose(picture.state.tasks, ids, picture.tasksOf)
  const next = withState(picture, { tasks, taskStates: without(picture.state.taskStates) })
  return { ...next, tasksOf: without(picture.tasksOf), exitsOf: without(picture.exitsOf) }
}

/** Deletes by id instead of filtering, because there may be 100,000 tasks. */
function withoutThose(
  tasks: ClusterState['tasks'],
  services: Iterable<string>,
  tasksOf: Picture['tasksOf'],
): Map<string, Task> {
  const left = new Map(tasks)
  for (const id of services) for (const task of tasksOf.get(id) ?? []) left.delete(task.id)
  return left
}

/** Docker's counts apply until the service's tasks are loaded. */
function explain(picture: Picture, service: Service, now: number): Service {
  const tasks = picture.tasksOf.get(service.id)
  if (tasks === undefined) return service
  const exits = picture.exitsOf.get(service.id) ?? noExits
  return judgeService(service, tasks, {
    nodes: picture.state.nodes,
    exits,
    now: clusterTime(picture.state.info, now),
  })
}

const withState = (picture: Picture, part: Partial<ClusterState>): Picture => ({
  ...picture,
  state: { ...picture.state, ...part },
})
