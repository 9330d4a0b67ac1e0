// Keeps the cluster state up to date while connected. A Docker event triggers a poll of the affected
// objects, and periodic polls detect changes for which Docker sends no event. Polls never overlap, and they run
// less often if Docker responds slowly.
import type { Network } from '#shared/model/swarm/network.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { listTasks } from '../../docker/api/services.ts'
import type { Engine } from '../../docker/engine.ts'
import { ResponseComparer } from '../../docker/responseComparer.ts'
import { WakeableTimer } from '../../jobs/wakeableTimer.ts'
import { readClusterInfo } from '../read/clusterInfo.ts'
import { listNetworks } from '../read/networks.ts'
import { listNodes } from '../read/nodes.ts'
import { listRawServices, streamRawServices } from '../read/rawServices.ts'
import type { FeedHistory } from '../read/services.ts'
import { normalizeService, getServiceFingerprint } from '../records/serviceRecord.ts'
import {
  IDS_PER_REQUEST,
  MAX_BATCHED_SERVICES,
  listTasksOf,
  findServicesOnNodes,
  prefetchStackTasks,
  tasksByService,
} from '../read/tasksByService.ts'
import { reuseIfEqual } from './reuseUnchanged.ts'
import { withNetworks, withNodes, withServices, withTasks, type FeedSnapshot } from './feedSnapshot.ts'
import { isUnstable, type TaskPollScheduler } from './taskPollScheduler.ts'

/**
 * Multiply a poll's duration by this factor to get how long its result stays fresh. For example, if a poll
 * took 200 ms, its result is reused for 2 s. This reduces the load on slow swarms.
 */
const MAX_AGE_FACTOR = 10
/**
 * A poll for `requestAllSince` reads every task of a swarm up to this size, at about 1.5 kB per task. In a
 * larger swarm, it reads the tasks of the services that have changed or are unstable.
 */
const MAX_TASKS_TO_REREAD = 1_000

/** The object types that the next poll must read, even if their poll interval has not elapsed. */
export interface PollRequest {
  services: boolean
  nodes: boolean
  rest: boolean
}

export interface PollIntervals {
  readonly servicesMs: number
  readonly nodesMs: number
  /** For networks and the cluster's information. */
  readonly restMs: number
  /** If true, every poll reads the tasks of one stable service. Otherwise, only a poll of the service list does. */
  readonly samplesTasks?: boolean
}

type TasksByService = FeedSnapshot['tasksOf']

interface ServicesRead {
  /** Fingerprints for change detection, by service id. */
  readonly marks: ReadonlyMap<string, string>
  readonly changed: readonly Service[]
}

interface PollerDeps {
  readonly scheduler: TaskPollScheduler
  readonly correctTasks: FeedHistory['correctTasks']
  /** See `SyncDeps`. */
  readonly onlyStack?: string | undefined
}

export class ClusterPoller {
  readonly #onlyStack: string | undefined
  readonly #engine: Engine
  readonly #scheduler: TaskPollScheduler
  readonly #correctTasks: FeedHistory['correctTasks']
  #fingerprints: ReadonlyMap<string, string>
  /** The last response bodies are saved, so that an identical response does not have to be parsed again. */
  #servicesResponse: Buffer = Buffer.alloc(0)
  #nodesResponse: Buffer = Buffer.alloc(0)
  #servicesAt = 0
  /** The services whose spec or tasks have changed since they were read. Some replica counts come with the spec. */
  readonly #outdatedIds = new Set<string>()
  #hasPolled = false
  #nodesAt = 0
  #networksAndInfoAt = 0
  #requested: PollRequest = { services: false, nodes: false, rest: false }
  /** The start time (from `performance.now()`) and duration of the last service poll, in milliseconds. */
  #lastPoll: { readonly startedAt: number; readonly durationMs: number }
  /** When an event or a caller last requested a poll. */
  #requestedAt = 0
  #isAllRequested = false
  /** When the last poll for `requestAllSince` started, and the same for the last one that finished. */
  #allStartedAt = -Infinity
  #allReadAt = -Infinity
  readonly #pauseTimer = new WakeableTimer()

  constructor(
    engine: Engine,
    { scheduler, correctTasks, onlyStack }: PollerDeps,
    fingerprints: ReadonlyMap<string, string>,
    now: number,
  ) {
    this.#engine = engine
    this.#onlyStack = onlyStack
    this.#scheduler = scheduler
    this.#correctTasks = correctTasks
    this.#fingerprints = fingerprints
    this.#servicesAt = this.#nodesAt = this.#networksAndInfoAt = now
    this.#lastPoll = { startedAt: performance.now(), durationMs: 0 }
  }

  /**
   * Returns true if the service list is up to date. That is the case if either of these holds:
   * - The last poll started after `moment`.
   * - The last result is still fresh (see `MAX_AGE_FACTOR`), and no new poll has been requested.
   * @param moment from `performance.now()`
   */
  isCurrent(moment: number): boolean {
    const { startedAt, durationMs } = this.#lastPoll
    return (
      startedAt >= moment ||
      (this.#requestedAt < startedAt && performance.now() - startedAt <= MAX_AGE_FACTOR * durationMs)
    )
  }

  request(requested: Partial<PollRequest>): void {
    this.#requestedAt = performance.now()
    this.#requested = {
      services: this.#requested.services || requested.services === true,
      nodes: this.#requested.nodes || requested.nodes === true,
      rest: this.#requested.rest || requested.rest === true,
    }
  }

  requestService(id: string): void {
    this.request({})
    this.#outdatedIds.add(id)
    this.#scheduler.touch(id, Date.now())
  }

  get hasPolled(): boolean {
    return this.#hasPolled
  }

  get serviceListAgeMs(): number {
    return Date.now() - this.#servicesAt
  }

  /** @param moment from `performance.now()` */
  hasReadAllSince(moment: number): boolean {
    return this.#allReadAt > moment
  }

  /**
   * Makes the next poll read every object type, unless such a poll is already requested or started after
   * `moment`. Returns true for a new request.
   */
  requestAllSince(moment: number): boolean {
    if (this.#isAllRequested || this.#allStartedAt > moment) return false
    this.#isAllRequested = true
    this.request({ services: true, nodes: true, rest: true })
    this.#pauseTimer.wake()
    return true
  }

  /** Waits between two polls. `requestAllSince` ends the wait. */
  pause(milliseconds: number, signal: AbortSignal): Promise<void> {
    return this.#pauseTimer.wait(milliseconds, signal)
  }

  /**
   * Reads everything that is requested or due, and passes the next snapshot to `apply`.
   * @param current returns the latest snapshot, which may be replaced while a request is in progress
   */
  async poll(
    current: () => FeedSnapshot,
    apply: (next: FeedSnapshot) => void,
    { servicesMs, nodesMs, restMs, samplesTasks = false }: PollIntervals,
    signal: AbortSignal,
  ): Promise<void> {
    const now = Date.now()
    const startedAt = performance.now()
    const requested = this.#requested
    this.#requested = { services: false, nodes: false, rest: false }
    const readAll = this.#isAllRequested
    this.#isAllRequested = false
    if (readAll) this.#allStartedAt = startedAt
    // Docker sends no event when a new manager becomes reachable.
    const readNodes =
      requested.nodes || current().state.roleChanges !== undefined || now - this.#nodesAt >= nodesMs
    const outdatedIds = [...this.#outdatedIds]
    this.#outdatedIds.clear()
    const readServices =
      requested.services || outdatedIds.length > MAX_BATCHED_SERVICES || now - this.#servicesAt >= servicesMs
    // Set before the read, so that a caller does not request a list that is already on its way.
    if (readServices) this.#servicesAt = now
    const readAllTasks =
      readAll && this.#onlyStack === undefined && countTasks(current()) <= MAX_TASKS_TO_REREAD
    const readNetworksAndInfo = requested.rest || now - this.#networksAndInfoAt >= restMs
    const stack = readAll ? this.#onlyStack : undefined
    const getStackTasks = stack === undefined ? null : prefetchStackTasks(this.#engine, stack, signal)
    const [raw, nodes, networks, info, rawTasks] = await Promise.all([
      readServices ? this.#fetchServices(signal) : this.#fetchServicesById(outdatedIds, signal),
      readNodes ? this.#fetchNodes(signal) : null,
      readNetworksAndInfo ? listNetworks(this.#engine, signal) : null,
      readNetworksAndInfo ? readClusterInfo(this.#engine, signal) : null,
      readAllTasks ? listTasks(this.#engine, signal) : null,
    ])
    if (nodes !== null && current().state.partial === true)
      await this.#scheduleServicesOnDownNodes(current(), nodes, signal)
    if (readNodes) this.#nodesAt = now
    if (networks !== null) this.#networksAndInfoAt = now
    let snapshot = current()
    if (nodes !== null) snapshot = this.#applyNodes(snapshot, nodes)
    if (raw !== null) snapshot = this.#applyServices(snapshot, raw, now)
    if (networks !== null) snapshot = applyNetworks(snapshot, networks)
    if (info !== null) {
      snapshot = {
        ...snapshot,
        state: { ...snapshot.state, info: reuseIfEqual(snapshot.state.info ?? undefined, info) },
      }
    }
    apply(snapshot)
    const { state, tasksOf } = current()
    // The first poll follows a read of all tasks, and a command waits for it.
    const isSampled = getStackTasks === null && (readServices || (samplesTasks && this.#hasPolled))
    const due = new Set(this.#scheduler.next(state.services, (id) => tasksOf.get(id), Date.now(), isSampled))
    // A regular poll postpones some services if many have changed.
    if (readAll)
      for (const each of state.services.values())
        if (each.stack === stack || this.#scheduler.isDirty(each.id)) due.add(each.id)
    const services = [...due].flatMap((id) => state.services.get(id) ?? [])
    const tasks = await (rawTasks === null
      ? (getStackTasks?.(services, state.nodes) ?? listTasksOf(this.#engine, services, state.nodes, signal))
      : selectChangedTasks(rawTasks, current(), due))
    // If a service was scaled down during this poll, its old spec would make the removed tasks look missing.
    const lateIds = [...this.#outdatedIds].filter((id) => tasks.has(id))
    const late = await this.#fetchServicesById(lateIds, signal)
    if (late !== null) apply(this.#applyServices(current(), late, Date.now()))
    await this.#applyTasks(current, apply, tasks)
    if (readAll) this.#allReadAt = startedAt
    this.#hasPolled = true
    if (readServices) this.#lastPoll = { startedAt, durationMs: performance.now() - startedAt }
  }

  /** Null if the nodes are unchanged. */
  async #fetchNodes(signal: AbortSignal): Promise<readonly SwarmNode[] | null> {
    const comparer = new ResponseComparer(this.#nodesResponse)
    const nodes = await listNodes(this.#engine, signal, comparer)
    if (comparer.isSame) return null
    this.#nodesResponse = comparer.body
    return nodes
  }

  /**
   * Schedules a task poll for the services on any node that just went down. Their replica counts do not reveal
   * the outage, because Docker still counts those tasks as running.
   */
  async #scheduleServicesOnDownNodes(
    { state }: FeedSnapshot,
    nodes: readonly SwarmNode[],
    signal: AbortSignal,
  ): Promise<void> {
    const downNodes = nodes.filter(
      (node) => node.state === 'down' && state.nodes.get(node.id)?.state !== 'down',
    )
    for (const id of await findServicesOnNodes(this.#engine, downNodes, signal))
      this.#scheduler.touch(id, Date.now())
  }

  #applyNodes(snapshot: FeedSnapshot, nodes: readonly SwarmNode[]): FeedSnapshot {
    const next = withNodes(snapshot, nodes)
    const now = Date.now()
    const changedNodeIds = new Set<string>()
    for (const [id, node] of next.state.nodes) {
      const before = snapshot.state.nodes.get(id)
      if (before === undefined || before.state !== node.state || before.availability !== node.availability) {
        changedNodeIds.add(id)
      }
    }
    if (changedNodeIds.size > 0) this.touchNodes(next, changedNodeIds, now)
    return next
  }

  /** When a node's state changes, schedules a task poll for the services that may be affected. */
  touchNodes(snapshot: FeedSnapshot, nodes: ReadonlySet<string>, now: number): void {
    for (const task of snapshot.state.tasks.values()) {
      if (task.nodeId !== null && nodes.has(task.nodeId)) this.#scheduler.touch(task.serviceId, now)
    }
    for (const service of snapshot.state.services.values()) {
      const hasDataThere = service.withoutData.some(({ node }) => nodes.has(node))
      if (hasDataThere || isUnstable(service, snapshot.tasksOf.get(service.id)))
        this.#scheduler.touch(service.id, now)
    }
  }

  /** Skips parsing if the response is unchanged. Otherwise normalizes only the services that changed. */
  async #fetchServices(signal: AbortSignal): Promise<ServicesRead> {
    const read = { marks: new Map<string, string>(), changed: [] }
    const comparer = new ResponseComparer(this.#servicesResponse)
    for await (const items of await streamRawServices(this.#engine, signal, comparer))
      this.#collect(items, read)
    if (comparer.isSame) return { ...read, marks: this.#fingerprints }
    this.#servicesResponse = comparer.body
    return read
  }

  /** A service that Docker does not return has been removed. */
  async #fetchServicesById(ids: readonly string[], signal: AbortSignal): Promise<ServicesRead | null> {
    if (ids.length === 0) return null
    const read = { marks: new Map(this.#fingerprints), changed: [] }
    for (const id of ids) read.marks.delete(id)
    for (let from = 0; from < ids.length; from += IDS_PER_REQUEST)
      this.#collect(
        await listRawServices(this.#engine, ids.slice(from, from + IDS_PER_REQUEST), signal),
        read,
      )
    // The next list must be applied even if it equals the last one.
    this.#servicesResponse = Buffer.alloc(0)
    return read
  }

  #collect(items: readonly unknown[], read: { marks: Map<string, string>; changed: Service[] }): void {
    for (const item of items) {
      const { id, mark } = getServiceFingerprint(item)
      read.marks.set(id, mark)
      if (this.#fingerprints.get(id) !== mark) read.changed.push(normalizeService(item))
    }
  }

  #applyServices(
    snapshot: FeedSnapshot,
    { marks: fingerprints, changed }: ServicesRead,
    now: number,
  ): FeedSnapshot {
    if (fingerprints === this.#fingerprints) return snapshot
    for (const { id } of changed) this.#scheduler.touch(id, now)
    for (const id of this.#fingerprints.keys()) if (!fingerprints.has(id)) this.#scheduler.forget(id)
    this.#fingerprints = fingerprints
    return withServices(snapshot, changed, fingerprints, now)
  }

  async #applyTasks(
    current: () => FeedSnapshot,
    apply: (next: FeedSnapshot) => void,
    reported: TasksByService,
  ): Promise<void> {
    const services = [...reported.keys()].flatMap((id) => current().state.services.get(id) ?? [])
    if (services.length === 0) return
    const corrected = services.map(
      async (service) =>
        [service.id, await this.#correctTasks(service, reported.get(service.id) ?? [])] as const,
    )
    const polledTasks = new Map(await Promise.all(corrected))
    const now = Date.now()
    const { snapshot, changed } = withTasks(current(), polledTasks, now)
    for (const id of changed) this.#outdatedIds.add(id)
    for (const id of polledTasks.keys()) this.#scheduler.done(id, now, changed.has(id))
    apply(snapshot)
  }
}

const countTasks = ({ tasksOf }: FeedSnapshot): number =>
  [...tasksOf.values()].reduce((sum, { length }) => sum + length, 0)

/** Skips unchanged services that are not due, because correcting their tasks would wait for their nodes. */
async function selectChangedTasks(
  rawTasks: readonly unknown[],
  { state, tasksOf }: FeedSnapshot,
  due: ReadonlySet<string>,
): Promise<TasksByService> {
  const all = await tasksByService([rawTasks], state.services, state.nodes)
  return new Map(
    [...all].filter(
      ([id, tasks]) => due.has(id) || getTasksFingerprint(tasks) !== getTasksFingerprint(tasksOf.get(id)),
    ),
  )
}

const getTasksFingerprint = (tasks: readonly Task[] = []): string =>
  tasks.map(({ id, state, desiredState }) => `${id} ${state} ${desiredState}`).join()

const applyNetworks = (snapshot: FeedSnapshot, networks: readonly Network[]): FeedSnapshot =>
  withNetworks(snapshot, networks)
