// The simulated swarm's objects, indexed for fast lookups, and its event stream.
import type { Clock } from '../clock.ts'
import type {
  DemoNetwork,
  DemoNode,
  DemoSecret,
  DemoService,
  DemoTask,
  TaskState,
} from '../swarmObjectSchemas.ts'
import { isPastRunning } from '../swarmObjectSchemas.ts'
import type { Random } from '../random.ts'
import { newSwarm, type DemoSwarm } from './swarmState.ts'

export interface SwarmEvent {
  readonly Type: string
  readonly Action: string
  readonly Actor: { readonly ID: string; readonly Attributes: Readonly<Record<string, string>> }
  readonly scope: string
  readonly time: number
  readonly timeNano: number
}

/** The total reservations of a node's active tasks. */
export interface NodeLoad {
  readonly nanoCpus: number
  readonly memoryBytes: number
  readonly tasks: number
}

/** The number of past events that are kept for `docker events --since`. Docker has the same limit. */
const MAX_EVENTS = 256

export class Cluster {
  readonly clock: Clock
  readonly random: Random
  swarm: DemoSwarm
  /** See `tour.ts`. */
  isTour = false
  readonly #nodes = new Map<string, DemoNode>()
  #nodeList: readonly DemoNode[] = []
  readonly services = new Map<string, DemoService>()
  readonly serviceIdByName = new Map<string, string>()
  readonly tasks = new Map<string, DemoTask>()
  readonly networks = new Map<string, DemoNetwork>()
  readonly secrets = new Map<string, DemoSecret>()
  /** Secret values by secret ID. They are stored apart from `secrets`, so that no API response includes them. */
  readonly secretValues = new Map<string, string>()
  readonly configs = new Map<string, DemoSecret>()
  readonly events: SwarmEvent[] = []
  /** The IDs of the nodes on which the user has opened the port that the demo's firewall blocks. */
  readonly openPorts = new Set<string>()
  /** The addresses that may reach the swarm ports, by node ID. Null allows every address. */
  readonly allowLists = new Map<string, Record<'saved' | 'active', string[] | null>>()
  /** The IDs of built images by tag. */
  readonly builtImages = new Map<string, string>()
  readonly pausedContainerIds = new Set<string>()
  /** Tasks that are waiting to be assigned to a node. */
  readonly pending = new Set<DemoTask>()
  /** Called after each task state change. The orchestrator sets this. */
  onTaskChange: (task: DemoTask) => void = () => {}
  readonly #byService = new Map<string, Set<DemoTask>>()
  readonly #byNode = new Map<string, Set<DemoTask>>()
  readonly #bySlot = new Map<string, DemoTask[]>()
  readonly #loads = new Map<string, NodeLoad>()
  readonly #listeners = new Set<(event: SwarmEvent) => void>()
  #index = 10

  constructor(clock: Clock, random: Random) {
    this.clock = clock
    this.random = random
    this.swarm = newSwarm(random.id(), clock.stamp(clock.now() - 40 * 86_400_000), this.#index)
  }

  get nodes(): ReadonlyMap<string, DemoNode> {
    return this.#nodes
  }

  /** The nodes as an array, for access by index. */
  get nodeList(): readonly DemoNode[] {
    return this.#nodeList
  }

  addNodes(nodes: readonly DemoNode[]): void {
    for (const node of nodes) this.#nodes.set(node.ID, node)
    this.#nodeList = [...this.#nodes.values()]
  }

  removeNode(id: string): void {
    this.#nodes.delete(id)
    this.#nodeList = [...this.#nodes.values()]
  }

  /** Every change gets a new Raft index. */
  nextIndex(): number {
    this.#index += 1
    return this.#index
  }

  touch(object: DemoNode | DemoService): void {
    object.Version = { Index: this.nextIndex() }
    object.UpdatedAt = this.clock.stamp()
  }

  touchTask(task: DemoTask): void {
    task.version = this.nextIndex()
    task.updatedAt = this.clock.stamp()
  }

  tasksOf(serviceId: string): ReadonlySet<DemoTask> {
    return this.#byService.get(serviceId) ?? NO_TASKS
  }

  tasksOn(nodeId: string): ReadonlySet<DemoTask> {
    return this.#byNode.get(nodeId) ?? NO_TASKS
  }

  /** Returns a running total. Summing the node's tasks for every scheduling decision would be too slow. */
  loadOf(nodeId: string): NodeLoad {
    return this.#loads.get(nodeId) ?? idle
  }

  #adjustLoad(task: DemoTask, by: 1 | -1): void {
    if (task.nodeId === null || isPastRunning(task.state)) return
    const { nanoCpus, memoryBytes, tasks } = this.loadOf(task.nodeId)
    const reserved = task.spec.Resources?.Reservations
    this.#loads.set(task.nodeId, {
      nanoCpus: nanoCpus + by * (reserved?.NanoCPUs ?? 0),
      memoryBytes: memoryBytes + by * (reserved?.MemoryBytes ?? 0),
      tasks: tasks + by,
    })
  }

  /** All tasks of one slot, oldest first. */
  attempts(serviceId: string, slotKey: string): readonly DemoTask[] {
    return this.#bySlot.get(`${serviceId}/${slotKey}`) ?? []
  }

  /** Returns the slot's tasks that should be running, according to their desired state. */
  desiredTasks(serviceId: string, slotKey: string): readonly DemoTask[] {
    return this.attempts(serviceId, slotKey).filter(shouldBeRunning)
  }

  /** As in swarmkit, a last task that its restart policy does not replace keeps its slot until the spec changes. */
  updatableTasks(service: DemoService, slotKey: string): readonly DemoTask[] {
    const desired = this.desiredTasks(service.ID, slotKey)
    const last = this.attempts(service.ID, slotKey).at(-1)
    if (desired.length > 0 || last === undefined || last.desired === 'remove') return desired
    const condition = last.spec.RestartPolicy?.Condition
    const isFinal = condition === 'none' || (condition === 'on-failure' && last.state === 'complete')
    return isFinal && service.UpdateStatus?.State !== 'rollback_started' ? [last] : []
  }

  addTask(task: DemoTask): void {
    this.tasks.set(task.id, task)
    getOrCreate(this.#byService, task.serviceId, () => new Set<DemoTask>()).add(task)
    getOrCreate(this.#bySlot, `${task.serviceId}/${task.slotKey}`, (): DemoTask[] => []).push(task)
    if (task.nodeId) getOrCreate(this.#byNode, task.nodeId, () => new Set<DemoTask>()).add(task)
    this.#adjustLoad(task, 1)
  }

  assignTask(task: DemoTask, nodeId: string): void {
    this.#adjustLoad(task, -1)
    task.nodeId = nodeId
    getOrCreate(this.#byNode, nodeId, () => new Set<DemoTask>()).add(task)
    this.#adjustLoad(task, 1)
  }

  setState(task: DemoTask, state: TaskState): void {
    this.#adjustLoad(task, -1)
    task.state = state
    this.#adjustLoad(task, 1)
  }

  removeTask(task: DemoTask): void {
    this.clock.cancel(task.alarm)
    if (this.tasks.delete(task.id)) this.#adjustLoad(task, -1)
    this.pending.delete(task)
    drop(this.#byService, task.serviceId, task)
    if (task.nodeId) drop(this.#byNode, task.nodeId, task)
    const key = `${task.serviceId}/${task.slotKey}`
    const remaining = this.attempts(task.serviceId, task.slotKey).filter((other) => other !== task)
    if (remaining.length > 0) this.#bySlot.set(key, remaining)
    else this.#bySlot.delete(key)
  }

  /** Pass `now`, in epoch milliseconds, to backdate an event. */
  emit(
    type: string,
    action: string,
    id: string,
    attributes: Record<string, string>,
    now: number = this.clock.now(),
  ): void {
    const event: SwarmEvent = {
      Type: type,
      Action: action,
      Actor: { ID: id, Attributes: attributes },
      scope: 'swarm',
      time: Math.floor(now / 1000),
      timeNano: Math.floor(now) * 1_000_000,
    }
    this.events.push(event)
    if (this.events.length > MAX_EVENTS) this.events.shift()
    for (const listener of this.#listeners) listener(event)
  }

  onEvent(listener: (event: SwarmEvent) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }
}

const NO_TASKS: ReadonlySet<DemoTask> = new Set()
const idle: NodeLoad = { nanoCpus: 0, memoryBytes: 0, tasks: 0 }

/** True if the task should be running according to its desired state. Includes unfinished tasks of a job. */
export function shouldBeRunning(task: DemoTask): boolean {
  return !isPastRunning(task.desired) || (task.desired === 'complete' && !isPastRunning(task.state))
}

function getOrCreate<K, V>(map: Map<K, V>, key: K, make: () => V): V {
  const existing = map.get(key)
  if (existing !== undefined) return existing
  const created = make()
  map.set(key, created)
  return created
}

function drop(index: Map<string, Set<DemoTask>>, key: string, task: DemoTask): void {
  const tasks = index.get(key)
  tasks?.delete(task)
  if (tasks?.size === 0) index.delete(key)
}
