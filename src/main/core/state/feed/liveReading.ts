// Keeps a snapshot current while connected. Docker events trigger targeted reads, and regular polls cover
// changes that have no events. Polls never overlap, and they slow down if Docker is slow.
import type { Network } from '../../../../shared/model/network.ts'
import type { SwarmNode } from '../../../../shared/model/node.ts'
import type { Service } from '../../../../shared/model/service.ts'
import type { Engine } from '../../docker/engine.ts'
import { RepeatedAnswer } from '../../docker/repeatedAnswer.ts'
import { clusterInfo } from '../read/info.ts'
import { listNetworks } from '../read/networks.ts'
import { listNodes } from '../read/nodes.ts'
import { eachRawService } from '../read/rawServices.ts'
import { normalizeService, serviceHead } from '../records/serviceRecord.ts'
import { listTasksOf, servicesOn } from '../read/tasksOf.ts'
import { keepSame } from './keepSame.ts'
import { withNetworks, withNodes, withServices, withTasks, type Picture } from './picture.ts'
import { isUnsettled, type TaskAgenda } from './taskAgenda.ts'

/** Services carry the task counts, so they are polled most often. */
const servicesEvery = 1_500
const nodesEvery = 4_000
const restEvery = 30_000
/** A poll's services count as current for this many times the duration of that poll. */
const worthWhile = 10

/** What the next poll must read, even if it is not due. */
export interface Wanted {
  services: boolean
  nodes: boolean
  rest: boolean
}

interface ServicesRead {
  /** Fingerprints for change detection, by service id. */
  readonly marks: ReadonlyMap<string, string>
  readonly changed: readonly Service[]
}

export class LiveReading {
  readonly #engine: Engine
  readonly #agenda: TaskAgenda
  #marks: ReadonlyMap<string, string>
  /** The most recent raw responses. */
  #servicesAnswer: Buffer = Buffer.alloc(0)
  #nodesAnswer: Buffer = Buffer.alloc(0)
  #servicesAt = 0
  #nodesAt = 0
  #restAt = 0
  #wanted: Wanted = { services: false, nodes: false, rest: false }
  /** The last completed poll of the services, in `performance.now()` milliseconds. */
  #read: { readonly began: number; readonly took: number }
  /** When an event or a caller last requested a poll. */
  #heard = 0

  constructor(engine: Engine, agenda: TaskAgenda, marks: ReadonlyMap<string, string>, now: number) {
    this.#engine = engine
    this.#agenda = agenda
    this.#marks = marks
    this.#servicesAt = this.#nodesAt = this.#restAt = now
    this.#read = { began: performance.now(), took: 0 }
  }

  /**
   * Whether polling the services again is unnecessary. True if the last poll started after `moment`, or if it
   * is recent relative to its cost and no poll has been requested since.
   * @param moment from `performance.now()`
   */
  isCurrent(moment: number): boolean {
    const { began, took } = this.#read
    return began >= moment || (this.#heard < began && performance.now() - began <= worthWhile * took)
  }

  want(wanted: Partial<Wanted>): void {
    this.#heard = performance.now()
    this.#wanted = {
      services: this.#wanted.services || wanted.services === true,
      nodes: this.#wanted.nodes || wanted.nodes === true,
      rest: this.#wanted.rest || wanted.rest === true,
    }
  }

  /**
   * Reads everything that is requested or due, and passes the next snapshot to `apply`.
   * @param current returns the latest snapshot, which may be replaced while a request is in progress
   */
  async turn(current: () => Picture, apply: (next: Picture) => void, signal: AbortSignal): Promise<void> {
    const now = Date.now()
    const began = performance.now()
    const wanted = this.#wanted
    this.#wanted = { services: false, nodes: false, rest: false }
    const readNodes = wanted.nodes || now - this.#nodesAt >= nodesEvery
    const readServices = wanted.services || now - this.#servicesAt >= servicesEvery
    const readRest = wanted.rest || now - this.#restAt >= restEvery
    const [raw, nodes, networks, info] = await Promise.all([
      readServices ? this.#askServices(signal) : null,
      readNodes ? this.#askNodes(signal) : null,
      readRest ? listNetworks(this.#engine, signal) : null,
      readRest ? clusterInfo(this.#engine, signal) : null,
    ])
    if (nodes !== null && current().state.partial === true) await this.#touchLost(current(), nodes, signal)
    if (raw !== null) this.#servicesAt = now
    if (readNodes) this.#nodesAt = now
    if (networks !== null) this.#restAt = now
    let picture = current()
    if (nodes !== null) picture = this.#nodesRead(picture, nodes)
    if (raw !== null) picture = this.#servicesRead(picture, raw, now)
    if (networks !== null) picture = networksRead(picture, networks)
    if (info !== null) {
      picture = {
        ...picture,
        state: { ...picture.state, info: keepSame(picture.state.info ?? undefined, info) },
      }
    }
    apply(picture)
    await this.#readTasks(current, apply, signal)
    if (raw !== null) this.#read = { began, took: performance.now() - began }
  }

  /** Null if the nodes are unchanged. */
  async #askNodes(signal: AbortSignal): Promise<readonly SwarmNode[] | null> {
    const repeated = new RepeatedAnswer(this.#nodesAnswer)
    const nodes = await listNodes(this.#engine, signal, repeated)
    if (repeated.isSame) return null
    this.#nodesAnswer = repeated.whole
    return nodes
  }

  /** Docker keeps counting tasks on a down node, and a partial snapshot does not know which services ran there. */
  async #touchLost({ state }: Picture, nodes: readonly SwarmNode[], signal: AbortSignal): Promise<void> {
    const lost = nodes.filter((node) => node.state === 'down' && state.nodes.get(node.id)?.state !== 'down')
    for (const id of await servicesOn(this.#engine, lost, signal)) this.#agenda.touch(id, Date.now())
  }

  #nodesRead(picture: Picture, nodes: readonly SwarmNode[]): Picture {
    const next = withNodes(picture, nodes)
    const now = Date.now()
    const moved = new Set<string>()
    for (const [id, node] of next.state.nodes) {
      const before = picture.state.nodes.get(id)
      if (before === undefined || before.state !== node.state || before.availability !== node.availability) {
        moved.add(id)
      }
    }
    if (moved.size > 0) this.touchNodes(next, moved, now)
    return next
  }

  /** When a node changes state, its tasks may move and pending tasks may be scheduled. */
  touchNodes(picture: Picture, nodes: ReadonlySet<string>, now: number): void {
    for (const task of picture.state.tasks.values()) {
      if (task.nodeId !== null && nodes.has(task.nodeId)) this.#agenda.touch(task.serviceId, now)
    }
    for (const service of picture.state.services.values()) {
      const misses = service.withoutData.some(({ node }) => nodes.has(node))
      if (misses || isUnsettled(service, picture.tasksOf.get(service.id))) this.#agenda.touch(service.id, now)
    }
  }

  /** Skips parsing if the response is unchanged. Otherwise normalizes only the services that changed. */
  async #askServices(signal: AbortSignal): Promise<ServicesRead> {
    const marks = new Map<string, string>()
    const changed: Service[] = []
    const repeated = new RepeatedAnswer(this.#servicesAnswer)
    for await (const items of await eachRawService(this.#engine, signal, repeated))
      for (const item of items) {
        const { id, mark } = serviceHead(item)
        marks.set(id, mark)
        if (this.#marks.get(id) !== mark) changed.push(normalizeService(item))
      }
    if (repeated.isSame) return { marks: this.#marks, changed }
    this.#servicesAnswer = repeated.whole
    return { marks, changed }
  }

  #servicesRead(picture: Picture, { marks, changed }: ServicesRead, now: number): Picture {
    for (const { id } of changed) this.#agenda.touch(id, now)
    for (const id of this.#marks.keys()) if (!marks.has(id)) this.#agenda.forget(id)
    this.#marks = marks
    return withServices(picture, changed, marks, now)
  }

  async #readTasks(
    current: () => Picture,
    apply: (next: Picture) => void,
    signal: AbortSignal,
  ): Promise<void> {
    const before = current()
    const ids = this.#agenda.next(before.state.services, (id) => before.tasksOf.get(id), Date.now())
    const services = ids.map((id) => before.state.services.get(id)).filter((each) => each !== undefined)
    if (services.length === 0) return
    const read = await listTasksOf(this.#engine, services, before.state.nodes, signal)
    const now = Date.now()
    const { picture, changed } = withTasks(current(), read, now)
    for (const id of read.keys()) this.#agenda.done(id, now, changed.has(id))
    apply(picture)
  }
}

const networksRead = (picture: Picture, networks: readonly Network[]): Picture =>
  withNetworks(picture, networks)
