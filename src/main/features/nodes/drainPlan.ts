// What becomes of the tasks on a node that is drained, and which services can have a second task elsewhere first. Pure.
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
  /** Ids of the other nodes that are emptied at the same time. */
  readonly together: ReadonlySet<string>
  readonly services: ReadonlyMap<string, Service>
  /** The tasks of all services that have not ended. */
  readonly tasks: readonly Task[]
}

/** One service with tasks on the node. */
export interface Move {
  readonly service: Service
  /** How many of its tasks are there. */
  readonly tasks: number
  /**
   * `moves`: others are started elsewhere, as far as there is place. `ends`: none is, since one runs a node, or the service
   * is not restarted. `finishes`: it is a job, which a drain does not stop.
   */
  readonly fate: 'moves' | 'ends' | 'finishes'
  /** How many of them find a place now. */
  readonly placed: number
  /** The other nodes that may take one now. */
  readonly to: readonly SwarmNode[]
  /** Why those without a place have none; empty where all have one. */
  readonly why: string
  /** What each of the other nodes lacks for them; empty where all have one. */
  readonly refused: readonly Refused[]
  /** Named volumes whose data is on the node and stays there, while its tasks move. */
  readonly leaves: readonly string[]
  /** The same of paths of the node, which must also be there on the other one. */
  readonly leavesPaths: readonly string[]
  /**
   * Every running task of it is on this node: until another runs, nothing does. Where they are on several that are emptied
   * together, this is so on the first of them only, which sees to it for all.
   */
  readonly alone: boolean
}

/** A service that gets one task more before the drain, and loses it after. */
export interface ScaleUp {
  readonly id: string
  readonly name: string
  readonly from: number
  readonly to: number
}

/** What is the same whichever node is emptied: made once where many are asked about. */
export interface Ground {
  readonly loads: Map<string, Load>
  /** How many tasks run or are about to, by node, then by service. */
  readonly tasks: ReadonlyMap<string, ReadonlyMap<string, number>>
  /** The nodes on which tasks of a service run. */
  readonly runsOn: ReadonlyMap<string, ReadonlySet<string | null>>
  /** The nodes that suit a service, whether they have room or not. */
  readonly suitable: (service: Service) => readonly SwarmNode[]
}

export interface DrainPlan {
  readonly moves: readonly Move[]
  readonly scaleUps: readonly ScaleUp[]
  /** Those that have a gap all the same, and why. */
  readonly leftOut: ReadonlyArray<{ readonly name: string; readonly why: string }>
  /** Other nodes are emptied at the same time. */
  readonly several: boolean
}

/** So many of perhaps a hundred thousand tasks are looked at in one go. */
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

/** A node without any load refuses only what it can never take, or one task that is larger than itself. */
const suits = (node: SwarmNode, service: Service): boolean => refusalOf(node, service) === null

/** Computed by what is known now; the scheduler decides when it comes to it. */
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

/** Where the tasks of each service on the node would go, by name. */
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
  // They share the room that is left: what those before this one take is taken.
  for (const id of before(scene)) yield* movesFrom(id)
  const moves = yield* movesFrom(node.id)
  room.giveBack()
  return moves.sort((a, b) => byName(a.service.name, b.service.name))
}

/** Those that are emptied together have one order, the same for whoever of them is asked about. */
const before = ({ node, together }: DrainScene): string[] => [...together].filter((id) => id < node.id).sort()

/**
 * The services that run on this node alone. What becomes of one is told without giving out the tasks of all others, where it
 * has a place elsewhere even if everything from this node went there first.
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

/** What a node would hold at most, as far as it concerns one service. */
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

/** The loads while tasks are given out. */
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
 * What swarmkit does with the tasks of a drained node. Its jobs orchestrator takes no notice of a drain; it only looks at the
 * nodes of a global job again whenever a task of that ends.
 */
function fateOf({ mode, restart }: Service): Move['fate'] {
  if (isJob({ mode })) return 'finishes'
  return mode.kind === 'global' || restart === 'none' ? 'ends' : 'moves'
}

/** Of the nodes that take tasks at all, what stands in the way on each. */
function whyNowhere(refused: readonly Refused[], constraints: readonly string[]): string {
  const open = refused.filter(({ obstacle }) => obstacle !== 'down' && obstacle !== 'inactive')
  if (open.length === 0) return 'No other node is ready and active.'
  if (open.every(({ obstacle }) => obstacle === 'constraints')) {
    return `No other node that is ready and active meets ${listed(constraints)}.`
  }
  const clauses = open.filter(({ obstacle }) => obstacle !== 'constraints').map(({ why }) => why)
  return `${(clauses.length > 3 ? [...clauses.slice(0, 2), 'others lack it too'] : clauses).join('; ')}.`
}

/** Why a second task must not run beside the first; null where it may. */
function noSecond({ service }: Move): string | null {
  if (service.restart === 'none') return 'its restart condition is none'
  const ports = hostPortsOf(service)
  if (ports.length > 0) return `it publishes ${listed(ports)} on the node itself`
  const { written } = service.data
  if (written.length > 0) return `two would write to ${listed(written)} at once`
  if (service.health === 'updating' || service.health === 'rollingBack') return 'its update is under way'
  return service.health === 'paused' ? 'its update is paused' : null
}
