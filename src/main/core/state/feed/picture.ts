// How readings become the next snapshot: each function takes the picture and one reading, and gives the next picture.
import type { Network } from '../../../../shared/model/network.ts'
import type { SwarmNode } from '../../../../shared/model/node.ts'
import type { Service } from '../../../../shared/model/service.ts'
import type { Task } from '../../../../shared/model/task.ts'
import { clusterTime, countStates, keptTasks, type ClusterState } from '../clusterState.ts'
import { judgeService } from '../health/judgeService.ts'
import { exitsWith, noExits, withRestarts, type Exits } from '../health/restarts.ts'
import { keepSame, keepSameById, keepSameList } from './keepSame.ts'

/** What the feed knows: the snapshot it shows, and every task read, from which reasons and figures come. */
export interface Picture {
  readonly state: ClusterState
  /** By service id, all tasks the engine remembers, by slot and newest first. */
  readonly tasksOf: ReadonlyMap<string, readonly Task[]>
  /** By service id, the unplanned ends of tasks, also of those that the engine has dropped since. */
  readonly exitsOf: ReadonlyMap<string, Exits>
}

export const withNodes = (picture: Picture, nodes: readonly SwarmNode[]): Picture =>
  withState(picture, { nodes: keepSameById(picture.state.nodes, nodes) })

export const withNetworks = (picture: Picture, networks: readonly Network[]): Picture =>
  withState(picture, { networks: keepSameById(picture.state.networks, networks) })

/**
 * The services after a reading.
 * @param changed those that were read anew @param present the ids of all that exist; null where only some were asked for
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
 * The tasks of some services after a reading, and the reasons that follow from them. @param now milliseconds
 * @param all the present tasks of all services, where the picture does not have them yet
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
    // Most services have none, and there may be thousands of them.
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
  // Whether it is still starting, or crash looping, changes by mere passing of time
  const explained = [...read.keys()]
    .map((id) => known.state.services.get(id))
    .filter((service) => service !== undefined)
  return { picture: withServices(known, explained, null, now), changed }
}

/** The engine tells when the present state of a task began, and not when it ran. */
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

/** There may be a hundred thousand, of which only those of these services are looked at. */
function withoutThose(
  tasks: ClusterState['tasks'],
  services: Iterable<string>,
  tasksOf: Picture['tasksOf'],
): Map<string, Task> {
  const left = new Map(tasks)
  for (const id of services) for (const task of tasksOf.get(id) ?? []) left.delete(task.id)
  return left
}

/** Before its tasks are read, what the engine counts stands. */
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
