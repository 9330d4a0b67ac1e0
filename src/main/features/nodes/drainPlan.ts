// Predicts where the tasks of a drained node go, and which services can be scaled up first.
import { byName } from '../../../shared/text/byName.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import { isJob, type Service } from '../../../shared/model/service.ts'
import type { Task } from '../../../shared/model/task.ts'
import {
  add,
  addTask,
  emptyLoad,
  giveOut,
  hasRoom,
  hostPortsOf,
  refusalOf,
  release,
  type Load,
  type Refused,
} from '../../../shared/swarm/placement.ts'
import { listed } from '../../core/actions/consequence.ts'
import type { Work } from '../../core/jobs/inPortions.ts'
import { isLive } from '../services/index.ts'

export interface DrainScene {
  readonly node: SwarmNode
  readonly nodes: ReadonlyMap<string, SwarmNode>
  /** Ids of other nodes drained at the same time. */
  readonly together: ReadonlySet<string>
  readonly services: ReadonlyMap<string, Service>
  /** Unfinished tasks of all services. */
  readonly tasks: readonly Task[]
}

/** One service with tasks on the node. */
export interface Move {
  readonly service: Service
  /** Number of its tasks on the node. */
  readonly tasks: number
  /**
   * `moves`: replacements start on other nodes, capacity permitting. `ends`: there are no replacements, because
   * the service is global or never restarts. `finishes`: the service is a job, which a drain does not stop.
   */
  readonly fate: 'moves' | 'ends' | 'finishes'
  /** Number of tasks that currently fit on other nodes. */
  readonly placed: number
  /** Other nodes that can currently accept a task. */
  readonly to: readonly SwarmNode[]
  /** Why some tasks cannot be placed. Empty if all can. */
  readonly why: string
  /** Why each other node cannot accept the remaining tasks. Empty if all tasks are placed. */
  readonly refused: readonly Refused[]
  /** Named volumes whose data stays on the node when the tasks move. */
  readonly leaves: readonly string[]
  /** Bind-mounted paths that stay behind. They must also exist on the new node. */
  readonly leavesPaths: readonly string[]
  /**
   * All running tasks are on this node, so the service is down until a replacement starts. If they are spread
   * over several nodes drained together, this is true only for the first node, which handles the scale-up.
   */
  readonly alone: boolean
}

/** A service that gets one extra task for the duration of the drain. */
export interface ScaleUp {
  readonly id: string
  readonly name: string
  readonly from: number
  readonly to: number
}

/** Data that does not depend on the drained node, so it can be built once and reused for many nodes. */
export interface Ground {
  readonly loads: Map<string, Load>
  /** Counts of running and starting tasks, by node id and then service id. */
  readonly tasks: ReadonlyMap<string, ReadonlyMap<string, number>>
  /** Ids of the nodes with running tasks, by service id. */
  readonly runsOn: ReadonlyMap<string, ReadonlySet<string | null>>
  /** Nodes that are eligible for a service, regardless of their current load. */
  readonly suitable: (service: Service) => readonly SwarmNode[]
}

export interface DrainPlan {
  readonly moves: readonly Move[]
  readonly scaleUps: readonly ScaleUp[]
  /** Services that cannot be scaled up first and will have downtime. */
  readonly leftOut: ReadonlyArray<{ readonly name: string; readonly why: string }>
  /** Other nodes are drained at the same time. */
  readonly several: boolean
}

/** A cluster can have 100,000 tasks, so they are indexed in batches. */
const portion = 1_000

export function* groundOf(scene: Pick<DrainScene, 'nodes' | 'tasks' | 'services'>): Work<Ground> {
  const { nodes, services } = scene
  const loads = new Map<string, Load>()
  const tasks = new Map<string, Map<string, number>>()
  const runsOn = new Map<string, Set<string | null>>()
  const suiting = new Map<string, readonly SwarmNode[]>()
  const suitable = (service: Service): readonly SwarmNode[] => {
    const found = suiting.get(service.id) ?? [...nodes.values()].filter((node) => suits(node, service))
    suiting.set(service.id, found)
    return found
  }
  for (const [at, task] of scene.tasks.entries()) {
    if (at % portion === 0) yield
    const { nodeId, serviceId, phase } = task
    addTask(loads, task, services)
    if (!isLive(task)) continue
    if (phase === 'running') runsOn.set(serviceId, (runsOn.get(serviceId) ?? new Set()).add(nodeId))
    if (nodeId === null) continue
    const here = tasks.get(nodeId) ?? new Map<string, number>()
    tasks.set(nodeId, here.set(serviceId, (here.get(serviceId) ?? 0) + 1))
  }
  return { loads, tasks, runsOn, suitable }
}

/** Checks the node as if it were empty, so only permanent obstacles and oversized tasks count. */
const suits = (node: SwarmNode, service: Service): boolean => refusalOf(node, service) === null

/** A prediction from the current state. Docker's scheduler makes the actual decision. */
export function* drainPlan(scene: DrainScene): Work<DrainPlan> {
  const { together } = scene
  const moves = yield* movesOf(scene, yield* groundOf(scene))
  const alone = moves.filter(
    ({ alone: isAlone, fate, placed, service }) =>
      isAlone && (placed > 0 || fate === 'ends') && service.mode.kind === 'replicated',
  )
  const unfit = alone.map((move) => ({ move, why: noSecond(move) }))
  return {
    moves,
    scaleUps: unfit.flatMap(({ move: { service }, why }) =>
      why === null && service.mode.kind === 'replicated'
        ? [{ id: service.id, name: service.name, from: service.mode.replicas, to: service.mode.replicas + 1 }]
        : [],
    ),
    leftOut: unfit.flatMap(({ move, why }) => (why === null ? [] : [{ name: move.service.name, why }])),
    several: together.size > 0,
  }
}

/** Predicts where each service's tasks on the node would go. Sorted by service name. */
export function* movesOf(scene: DrainScene, ground: Ground): Work<readonly Move[]> {
  const { node, nodes, together, services } = scene
  const others = [...nodes.values()].filter(({ id }) => id !== node.id && !together.has(id))
  const room = new Room(ground.loads)
  function* movesFrom(from: string): Work<Move[]> {
    const moves: Move[] = []
    for (const [id, count] of ground.tasks.get(from) ?? []) {
      const service = services.get(id)
      if (service !== undefined) moves.push(moveOf(service, count, scene, others, ground, room))
      yield
    }
    return moves
  }
  // Nodes drained together share the remaining capacity, so reserve it for the earlier nodes first.
  for (const id of before(scene)) yield* movesFrom(id)
  const moves = yield* movesFrom(node.id)
  room.giveBack()
  return moves.sort((a, b) => byName(a.service.name, b.service.name))
}

/** Orders nodes drained together by id, so that all their plans agree. */
const before = ({ node, together }: DrainScene): string[] => [...together].filter((id) => id < node.id).sort()

/**
 * Plans only the services that run solely on this node. Skips the full simulation for a service that would fit
 * on another node even if this node's entire load moved there first.
 */
export function* movesOfAlone(scene: DrainScene, ground: Ground): Work<readonly Move[]> {
  const { node, nodes, services } = scene
  const leaving = ground.loads.get(node.id) ?? emptyLoad()
  const isSure = (service: Service): boolean => {
    for (const other of nodes.values()) {
      if (other.id === node.id || !suits(other, service)) continue
      if (hasRoom(other, service, together(ground.loads.get(other.id), leaving, service.id))) return true
    }
    return false
  }
  let all: readonly Move[] | null = null
  const moves: Move[] = []
  for (const [id, count] of ground.tasks.get(node.id) ?? []) {
    const service = services.get(id)
    const runsOn = ground.runsOn.get(id)
    if (service === undefined || runsOn?.size !== 1 || !runsOn.has(node.id)) continue
    const fate = fateOf(service)
    if (fate === 'moves' && !isSure(service)) {
      all ??= yield* movesOf(scene, ground)
      moves.push(...all.filter((move) => move.service === service))
    } else {
      const placed = fate === 'moves' ? count : 0
      moves.push({
        ...leftBehind(service, fate),
        tasks: count,
        placed,
        to: [],
        why: '',
        refused: [],
        alone: true,
      })
    }
  }
  return moves
}

/** Adds two loads to get a node's worst case. Per-service task counts are kept only for `serviceId`. */
function together(load: Load | undefined, more: Load, serviceId: string): Load {
  if (load === undefined) return more
  const generic = new Map(load.generic)
  for (const [kind, amount] of more.generic) generic.set(kind, (generic.get(kind) ?? 0) + amount)
  return {
    nanoCpus: load.nanoCpus + more.nanoCpus,
    memoryBytes: load.memoryBytes + more.memoryBytes,
    generic,
    hostPorts: new Set([...load.hostPorts, ...more.hostPorts]),
    tasks: new Map([[serviceId, (load.tasks.get(serviceId) ?? 0) + (more.tasks.get(serviceId) ?? 0)]]),
    count: load.count + more.count,
  }
}

/** Tracks node loads while placement is simulated. */
class Room {
  readonly #loads: Map<string, Load>
  readonly #taken: Array<readonly [Load, Service]> = []

  constructor(loads: Map<string, Load>) {
    this.#loads = loads
  }

  on(nodeId: string): Load | undefined {
    return this.#loads.get(nodeId)
  }

  take(nodeId: string, service: Service): void {
    const load = this.#loads.get(nodeId) ?? emptyLoad()
    this.#loads.set(nodeId, load)
    this.#taken.push([load, service])
    add(load, service)
  }

  giveBack(): void {
    for (const [load, service] of this.#taken) release(load, service)
  }
}

function moveOf(
  service: Service,
  count: number,
  scene: DrainScene,
  others: readonly SwarmNode[],
  { runsOn, suitable }: Ground,
  room: Room,
): Move {
  const { node, together } = scene
  const first = before(scene)
  const goesOn = (id: string | null): boolean =>
    id !== node.id && (id === null || !together.has(id) || first.includes(id))
  const fate = fateOf(service)
  const moves = fate === 'moves'
  const isOpen = (other: SwarmNode): boolean => hasRoom(other, service, room.on(other.id))
  const to = moves
    ? suitable(service).filter((other) => other.id !== node.id && !together.has(other.id) && isOpen(other))
    : []
  const common = {
    ...leftBehind(service, fate),
    tasks: count,
    to,
    alone: ![...(runsOn.get(service.id) ?? [])].some(goesOn),
  }
  if (!moves) return { ...common, placed: 0, why: '', refused: [] }
  const placed = giveOut(
    service,
    count,
    to,
    (id) => room.on(id),
    (id) => room.take(id, service),
  )
  if (placed === count) return { ...common, placed, why: '', refused: [] }
  const all = others.flatMap((other) => refusalOf(other, service, room.on(other.id)) ?? [])
  return { ...common, placed, why: whyNowhere(all, service.constraints), refused: all }
}

const leftBehind = (
  service: Service,
  fate: Move['fate'],
): Pick<Move, 'service' | 'fate' | 'leaves' | 'leavesPaths'> => ({
  service,
  fate,
  leaves: fate === 'moves' ? service.data.localVolumes : [],
  leavesPaths: fate === 'moves' ? service.data.hostPaths : [],
})

/**
 * Mirrors what SwarmKit does with the tasks of a drained node. Its jobs orchestrator ignores drains, and only
 * rechecks the nodes of a global job when one of the job's tasks finishes.
 */
function fateOf({ mode, restart }: Service): Move['fate'] {
  if (isJob({ mode })) return 'finishes'
  return mode.kind === 'global' || restart === 'none' ? 'ends' : 'moves'
}

/** Lists the obstacles on the nodes that are ready and active. */
function whyNowhere(refused: readonly Refused[], constraints: readonly string[]): string {
  const open = refused.filter(({ obstacle }) => obstacle !== 'down' && obstacle !== 'inactive')
  if (open.length === 0) return 'No other node is ready and active.'
  if (open.every(({ obstacle }) => obstacle === 'constraints')) {
    return `No other node that is ready and active meets ${listed(constraints)}.`
  }
  const clauses = open.filter(({ obstacle }) => obstacle !== 'constraints').map(({ why }) => why)
  return `${(clauses.length > 3 ? [...clauses.slice(0, 2), 'the other nodes are also unsuitable'] : clauses).join('; ')}.`
}

/** Returns why a second task must not run alongside the first, or null if it is safe. */
function noSecond({ service }: Move): string | null {
  if (service.restart === 'none') return 'its restart condition is none'
  const ports = hostPortsOf(service)
  if (ports.length > 0) return `it publishes ${listed(ports)} in host mode`
  const { written } = service.data
  if (written.length > 0) return `two tasks would write to ${listed(written)} at once`
  if (service.health === 'updating' || service.health === 'rollingBack') return 'its update is in progress'
  return service.health === 'paused' ? 'its update is paused' : null
}
