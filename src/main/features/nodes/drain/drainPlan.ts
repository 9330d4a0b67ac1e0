// Predicts where the tasks of a drained node go, and which services can be scaled up first.
import { byName } from '#shared/text/naturalSort.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { isJob, type Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { isTimer } from '#shared/services/taskExits.ts'
import {
  addToLoad,
  addTask,
  emptyLoad,
  assignTasks,
  hasRoom,
  hostPortsOf,
  findPlacementFailure,
  removeFromLoad,
  type Load,
  type PlacementFailure,
} from '#shared/swarm/placement.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { SliceableWork } from '#core/jobs/runInSlices.ts'
import { isLive } from '../../services/index.ts'
import { findMissingImage, MISSING_IMAGE_REMEDY } from '#shared/apps/missingImage.ts'
import { describeConstraints } from '#shared/swarm/imageConstraint.ts'
import { isDatabase } from '#shared/databases/databasePorts.ts'

export interface DrainContext {
  readonly node: SwarmNode
  readonly nodes: ReadonlyMap<string, SwarmNode>
  /** IDs of other nodes drained at the same time. */
  readonly together: ReadonlySet<string>
  readonly services: ReadonlyMap<string, Service>
  /** Unfinished tasks of all services. */
  readonly tasks: readonly Task[]
}

/** Predicts what happens to one service's tasks when their node is drained. */
export interface ServiceMove {
  readonly service: Service
  /** Number of the service's tasks on the node. */
  readonly tasks: number
  /**
   * What happens to the tasks:
   * - `moves`: replacements start on other nodes, if there is capacity.
   * - `ends`: there are no replacements, because the service is global or never restarts.
   * - `finishes`: the service is a job, which a drain does not stop.
   */
  readonly fate: 'moves' | 'ends' | 'finishes'
  /** Number of tasks that currently fit on other nodes. */
  readonly placed: number
  /** Other nodes that can currently accept a task. */
  readonly to: readonly SwarmNode[]
  /** Why some tasks cannot be placed. Empty if all can. */
  readonly why: string
  /** Why each of the other nodes cannot take the remaining tasks. Empty if every task has a new node. */
  readonly refused: readonly PlacementFailure[]
  /** Named volumes whose data stays on the node when the tasks move. */
  readonly localVolumes: readonly string[]
  /**
   * Bind-mounted host paths. Their files do not move with the tasks, so the paths must also exist on the new
   * node.
   */
  readonly hostPaths: readonly string[]
  /**
   * True if the drain stops all of the service's running tasks, which causes downtime. If those tasks are on
   * several nodes that are drained together, only the node with the lowest ID gets the flag. This prevents
   * scaling the service up twice. A timer has no downtime.
   */
  readonly runsOnlyHere: boolean
}

/** A service that gets one extra task for the duration of the drain. */
export interface ScaleUp {
  readonly id: string
  readonly name: string
  readonly from: number
  readonly to: number
}

/**
 * Lookup tables of where tasks currently run. They are built once and reused to plan the drain of any node.
 */
export interface PlacementIndex {
  readonly loads: Map<string, Load>
  /** The number of running and starting tasks, keyed by node ID and then by service ID. */
  readonly tasks: ReadonlyMap<string, ReadonlyMap<string, number>>
  /** Maps each service ID to the IDs of the nodes on which the service is running. */
  readonly runsOn: ReadonlyMap<string, ReadonlySet<string | null>>
  /** Nodes that are eligible for a service, regardless of their current load. */
  readonly suitable: (service: Service) => readonly SwarmNode[]
}

export interface DrainPlan {
  readonly moves: readonly ServiceMove[]
  readonly scaleUps: readonly ScaleUp[]
  /** Services that cannot be scaled up first and will have downtime. */
  readonly notScaled: ReadonlyArray<{ readonly name: string; readonly why: string }>
  /** True if other nodes are drained at the same time. */
  readonly hasOtherNodes: boolean
}

/** A cluster can have 100,000 tasks, so indexing pauses after each batch to avoid blocking the event loop. */
const TASKS_PER_BATCH = 1_000

export function* buildPlacementIndex(
  context: Pick<DrainContext, 'nodes' | 'tasks' | 'services'>,
): SliceableWork<PlacementIndex> {
  const { nodes, services } = context
  const loads = new Map<string, Load>()
  const tasks = new Map<string, Map<string, number>>()
  const runsOn = new Map<string, Set<string | null>>()
  const suitableCache = new Map<string, readonly SwarmNode[]>()
  const suitable = (service: Service): readonly SwarmNode[] => {
    const found =
      suitableCache.get(service.id) ?? [...nodes.values()].filter((node) => isSuitable(node, service))
    suitableCache.set(service.id, found)
    return found
  }
  for (const [index, task] of context.tasks.entries()) {
    if (index % TASKS_PER_BATCH === 0) yield
    const { nodeId, serviceId, phase } = task
    addTask(loads, task, services)
    if (!isLive(task)) continue
    if (phase === 'running') runsOn.set(serviceId, (runsOn.get(serviceId) ?? new Set()).add(nodeId))
    if (nodeId === null) continue
    const counts = tasks.get(nodeId) ?? new Map<string, number>()
    tasks.set(nodeId, counts.set(serviceId, (counts.get(serviceId) ?? 0) + 1))
  }
  return { loads, tasks, runsOn, suitable }
}

/** Whether the service could run on the node if the node had no other tasks. */
const isSuitable = (node: SwarmNode, service: Service): boolean =>
  findPlacementFailure(node, service) === null

/** The plan is only a prediction. Docker's scheduler decides where the tasks actually go. */
export function* planDrain(context: DrainContext): SliceableWork<DrainPlan> {
  const { together } = context
  const moves = yield* planMoves(context, yield* buildPlacementIndex(context))
  const singleNodeMoves = moves.filter(
    ({ runsOnlyHere: isAlone, fate, placed, service }) =>
      isAlone && (placed > 0 || fate === 'ends') && service.mode.kind === 'replicated',
  )
  const candidates = singleNodeMoves.map((move) => ({ move, why: findScaleUpBlocker(move) }))
  return {
    moves,
    scaleUps: candidates.flatMap(({ move: { service }, why }) =>
      why === null && service.mode.kind === 'replicated'
        ? [{ id: service.id, name: service.name, from: service.mode.replicas, to: service.mode.replicas + 1 }]
        : [],
    ),
    notScaled: candidates.flatMap(({ move, why }) =>
      why === null ? [] : [{ name: move.service.name, why }],
    ),
    hasOtherNodes: together.size > 0,
  }
}

/** Predicts where each service's tasks on the node would go. Sorted by service name. */
export function* planMoves(
  context: DrainContext,
  placement: PlacementIndex,
): SliceableWork<readonly ServiceMove[]> {
  const { node, nodes, together, services } = context
  const others = [...nodes.values()].filter(({ id }) => id !== node.id && !together.has(id))
  const capacity = new CapacityTracker(placement.loads)
  function* movesFrom(from: string): SliceableWork<ServiceMove[]> {
    const moves: ServiceMove[] = []
    for (const [id, count] of placement.tasks.get(from) ?? []) {
      const service = services.get(id)
      if (service !== undefined) moves.push(planMove(service, count, context, others, placement, capacity))
      yield
    }
    return moves
  }
  // Tasks from all drained nodes compete for the remaining capacity. Tasks from nodes with a lower ID are
  // placed first.
  for (const id of earlierNodeIds(context)) yield* movesFrom(id)
  const moves = yield* movesFrom(node.id)
  capacity.releaseAll()
  return moves.sort((a, b) => byName(a.service.name, b.service.name))
}

/**
 * Returns the other nodes in this drain that have a lower ID than `node`. Each node gets its own plan, and
 * using the same order in every plan keeps the plans consistent.
 */
const earlierNodeIds = ({ node, together }: DrainContext): string[] =>
  [...together].filter((id) => id < node.id).sort()

/**
 * Plans the moves of the services that run only on this node. The full placement simulation is skipped if a
 * service is certain to fit, meaning that one other node has room for it on top of this node's entire load.
 */
export function* planSingleNodeMoves(
  context: DrainContext,
  placement: PlacementIndex,
): SliceableWork<readonly ServiceMove[]> {
  const { node, nodes, services } = context
  const leaving = placement.loads.get(node.id) ?? emptyLoad()
  const isCertainToFit = (service: Service): boolean => {
    for (const other of nodes.values()) {
      if (other.id === node.id || !isSuitable(other, service)) continue
      if (hasRoom(other, service, addLoads(placement.loads.get(other.id), leaving, service.id))) return true
    }
    return false
  }
  let all: readonly ServiceMove[] | null = null
  const moves: ServiceMove[] = []
  for (const [id, count] of placement.tasks.get(node.id) ?? []) {
    const service = services.get(id)
    const runsOn = placement.runsOn.get(id)
    if (service === undefined || runsOn?.size !== 1 || !runsOn.has(node.id)) continue
    const fate = fateOf(service)
    if (fate === 'moves' && !isCertainToFit(service)) {
      all ??= yield* planMoves(context, placement)
      moves.push(...all.filter((move) => move.service === service))
    } else {
      const placed = fate === 'moves' ? count : 0
      moves.push({
        ...findDataLeftBehind(service, fate),
        tasks: count,
        placed,
        to: [],
        why: '',
        refused: [],
        runsOnlyHere: true,
      })
    }
  }
  return moves
}

/** Adds up the loads of two nodes. In the result, the `tasks` map has an entry only for `serviceId`. */
function addLoads(load: Load | undefined, extraLoad: Load, serviceId: string): Load {
  if (load === undefined) return extraLoad
  const generic = new Map(load.generic)
  for (const [kind, amount] of extraLoad.generic) generic.set(kind, (generic.get(kind) ?? 0) + amount)
  return {
    nanoCpus: load.nanoCpus + extraLoad.nanoCpus,
    memoryBytes: load.memoryBytes + extraLoad.memoryBytes,
    generic,
    hostPorts: new Set([...load.hostPorts, ...extraLoad.hostPorts]),
    tasks: new Map([[serviceId, (load.tasks.get(serviceId) ?? 0) + (extraLoad.tasks.get(serviceId) ?? 0)]]),
    count: load.count + extraLoad.count,
  }
}

/** Tracks node loads while placement is simulated. */
class CapacityTracker {
  readonly #loads: Map<string, Load>
  readonly #reservations: Array<readonly [Load, Service]> = []

  constructor(loads: Map<string, Load>) {
    this.#loads = loads
  }

  loadOn(nodeId: string): Load | undefined {
    return this.#loads.get(nodeId)
  }

  reserve(nodeId: string, service: Service): void {
    const load = this.#loads.get(nodeId) ?? emptyLoad()
    this.#loads.set(nodeId, load)
    this.#reservations.push([load, service])
    addToLoad(load, service)
  }

  releaseAll(): void {
    for (const [load, service] of this.#reservations) removeFromLoad(load, service)
  }
}

function planMove(
  service: Service,
  count: number,
  context: DrainContext,
  others: readonly SwarmNode[],
  { runsOn, suitable }: PlacementIndex,
  capacity: CapacityTracker,
): ServiceMove {
  const { node, together } = context
  const earlierIds = earlierNodeIds(context)
  const keepsRunning = (id: string | null): boolean =>
    id !== node.id && (id === null || !together.has(id) || earlierIds.includes(id))
  const fate = fateOf(service)
  const moves = fate === 'moves'
  const hasCapacity = (other: SwarmNode): boolean => hasRoom(other, service, capacity.loadOn(other.id))
  const to = moves
    ? suitable(service).filter(
        (other) => other.id !== node.id && !together.has(other.id) && hasCapacity(other),
      )
    : []
  const common = {
    ...findDataLeftBehind(service, fate),
    tasks: count,
    to,
    runsOnlyHere: !isTimer(service) && ![...(runsOn.get(service.id) ?? [])].some(keepsRunning),
  }
  if (!moves) return { ...common, placed: 0, why: '', refused: [] }
  const placed = assignTasks(
    service,
    count,
    to,
    (id) => capacity.loadOn(id),
    (id) => capacity.reserve(id, service),
  )
  if (placed === count) return { ...common, placed, why: '', refused: [] }
  const all = others.flatMap((other) => findPlacementFailure(other, service, capacity.loadOn(other.id)) ?? [])
  return { ...common, placed, why: explainNoPlacement(all, service.constraints), refused: all }
}

const findDataLeftBehind = (
  service: Service,
  fate: ServiceMove['fate'],
): Pick<ServiceMove, 'service' | 'fate' | 'localVolumes' | 'hostPaths'> => ({
  service,
  fate,
  localVolumes: fate === 'moves' ? service.data.localVolumes : [],
  hostPaths: fate === 'moves' ? service.data.hostPaths : [],
})

/**
 * Predicts what SwarmKit does with the service's tasks during a drain. Job tasks keep running. One exception
 * is not modeled: SwarmKit stops a global job's task as soon as another task of that job finishes.
 */
function fateOf({ mode, restart }: Service): ServiceMove['fate'] {
  if (isJob({ mode })) return 'finishes'
  return mode.kind === 'global' || restart === 'none' ? 'ends' : 'moves'
}

/** Explains why the nodes that are ready and active cannot run the task. */
function explainNoPlacement(
  placementFailures: readonly PlacementFailure[],
  constraints: readonly string[],
): string {
  const available = placementFailures.filter(({ obstacle }) => obstacle !== 'down' && obstacle !== 'inactive')
  if (available.length === 0) return 'No other node is ready and active.'
  if (available.every(({ obstacle }) => obstacle === 'constraints')) {
    const missingImage = findMissingImage(
      constraints,
      available.map(({ node }) => node),
    )
    if (missingImage !== null) return `${missingImage}. ${MISSING_IMAGE_REMEDY}`
    return `No other available node satisfies the placement constraints: ${formatList(describeConstraints(constraints))}.`
  }
  const clauses = available.filter(({ obstacle }) => obstacle !== 'constraints').map(({ why }) => why)
  return `${(clauses.length > 3 ? [...clauses.slice(0, 2), 'the other nodes are also unsuitable'] : clauses).join('; ')}.`
}

/** Returns the reason that the service cannot safely run an extra task, or null if scaling up is safe. */
function findScaleUpBlocker({ service }: ServiceMove): string | null {
  if (service.restart === 'none') return 'its restart condition is “none”'
  const ports = hostPortsOf(service)
  if (ports.length > 0) return `it publishes ${formatList(ports)} in host mode`
  const { written } = service.data
  if (written.length > 0) return `two tasks would write to ${formatList(written)} at once`
  if (isDatabase(service)) return 'each database task would have its own separate data'
  if (service.health === 'updating' || service.health === 'rollingBack') return 'its update is in progress'
  if (service.health === 'crashLooping' && /updating|started|paused/.test(service.update.state))
    return 'its last update is crash looping'
  return service.health === 'paused' ? 'its update is paused' : null
}
