// Reads the full cluster state. This also runs after each reconnect, because Docker cannot replay all missed
// events. In a large swarm, loading all tasks takes seconds. The services are therefore published first, and
// the tasks are loaded on demand.
import type { Service } from '#shared/model/swarm/service.ts'
import { listTasks } from '../../docker/api/services.ts'
import type { Engine } from '../../docker/engine.ts'
import { runInSlices, type SliceableWork } from '../../jobs/runInSlices.ts'
import type { ClusterState } from '../clusterState.ts'
import { emptyClusterState } from '../clusterState.ts'
import { readClusterInfo } from '../read/clusterInfo.ts'
import { retryIfStalled } from '../leaderElection.ts'
import { listNetworks } from '../read/networks.ts'
import { listNodes } from '../read/nodes.ts'
import { streamRawServices } from '../read/rawServices.ts'
import { normalizeService, getServiceFingerprint } from '../records/serviceRecord.ts'
import {
  requestAllTasks,
  listTasksOf,
  MAX_BATCHED_SERVICES,
  findServicesOnNodes,
  prefetchStackTasks,
  tasksByService,
} from '../read/tasksByService.ts'
import { withNetworks, withNodes, withServices, withTasks, type FeedSnapshot } from './feedSnapshot.ts'
import { waitAtMost } from '#shared/util/withTimeout.ts'

export interface SyncResult {
  readonly snapshot: FeedSnapshot
  /** Fingerprints for change detection, by service id. */
  readonly marks: ReadonlyMap<string, string>
}

export interface SyncDeps {
  readonly link: ClusterState['link']
  /** Returns the unexpected task exits that Swarmdeck recorded earlier for this swarm. */
  readonly exitsOf: (swarmId: string) => FeedSnapshot['exitsOf']
  /** Receives an early snapshot, not marked `synced`, if the tasks are slow to load. */
  readonly preview: (snapshot: FeedSnapshot) => void
  readonly needsAll: () => boolean
  /** If set, the stopped tasks of other stacks are not loaded. A plan needs only their running tasks. */
  readonly onlyStack?: string | undefined
  /** The swarm's last known number of nodes, or null if the host may not be a manager. */
  readonly expectedNodes?: number | null
}

/** If the tasks take longer than this to load, the nodes and services are published without waiting. */
const PREVIEW_DELAY_MS = 500
/**
 * In swarms with up to this many nodes, tasks and services are requested in parallel to save a round trip.
 * Larger swarms load the services first.
 */
const EAGER_TASKS_MAX_NODES = 50
/** With this many tasks, loading is assumed to be slow. */
const LARGE_SWARM_TASKS = 20_000
/**
 * If the fraction of unstable services or of down nodes exceeds this, the tasks of all services are loaded.
 */
const MAX_UNSTABLE_RATIO = 1 / 4
/** Tasks are processed in chunks to avoid blocking the event loop. */
const SERVICES_PER_CHUNK = 500

/**
 * Reads /info, /swarm, /nodes, /services, /networks and /tasks.
 * @throws AppError `swarm.*` if the host is not a manager of a working swarm
 */
export async function readCluster(
  engine: Engine,
  { link, exitsOf, preview, needsAll, onlyStack, expectedNodes = null }: SyncDeps,
  signal: AbortSignal,
): Promise<SyncResult> {
  const requestLists = (nodeCount: number) => {
    const lists = Promise.all([
      listNodes(engine, signal),
      readServices(engine, signal),
      listNetworks(engine, signal),
    ])
    const stackTasks =
      onlyStack === undefined
        ? null
        : {
            getOwn: prefetchStackTasks(engine, onlyStack, signal),
            active: listTasks(engine, signal, {
              filters: { 'desired-state': ['ready', 'running', 'complete'] },
            }),
          }
    // This request comes last, because it holds its socket until the response is read.
    const earlyTasks =
      onlyStack === undefined && nodeCount <= EAGER_TASKS_MAX_NODES ? requestAllTasks(engine, signal) : null
    // Prevents an unhandled rejection until the promises are awaited.
    for (const each of [lists, stackTasks?.active, earlyTasks]) each?.catch(() => {})
    return { lists, stackTasks, earlyTasks }
  }
  let attempts = 0
  const confirmation = retryIfStalled((each) => {
    attempts += 1
    return readClusterInfo(engine, each)
  }, signal)
  // Without a quorum, the lists would block the few sockets of a server without forwarding.
  const isEarly = expectedNodes !== null && (onlyStack !== undefined || engine.maxSockets === undefined)
  const early = isEarly ? requestLists(expectedNodes) : null
  const info = await confirmation
  // If the first attempt stalled, the early lists may be waiting for a dead leader too.
  const { lists, stackTasks, earlyTasks } = (attempts === 1 ? early : null) ?? requestLists(info.nodes)
  const [nodes, { services, marks: fingerprints }, networks] = await lists
  const now = Date.now()
  const empty: FeedSnapshot = {
    state: { ...emptyClusterState(link), info, asOf: new Date(now).toISOString() },
    tasksOf: new Map(),
    exitsOf: exitsOf(info.swarmId),
  }
  const base = withServices(withNetworks(withNodes(empty, nodes), networks), services, null, now)
  const toResult = (snapshot: FeedSnapshot): SyncResult => {
    // If a task started or exited between the two reads, the next poll must see its service as changed.
    for (const { id, running } of services)
      if (snapshot.state.services.get(id)?.running !== running) fingerprints.set(id, '')
    return { snapshot, marks: fingerprints }
  }
  if (stackTasks !== null) {
    const { state } = base
    const ownServices = services.filter(({ stack }) => stack === onlyStack)
    const [others, own] = await Promise.all([
      stackTasks.active.then((active) => tasksByService([active], state.services, state.nodes)),
      stackTasks.getOwn(ownServices, state.nodes),
    ])
    return toResult(await runInSlices(withAllTasks(base, new Map([...others, ...own]), now)))
  }
  const publishPreview = async (): Promise<void> => {
    const unhealthy = [...base.state.services.values()]
      .filter(({ health }) => health !== 'running')
      .slice(0, MAX_BATCHED_SERVICES)
    const read = await listTasksOf(engine, unhealthy, base.state.nodes, signal)
    preview(withTasks(base, read, now).snapshot)
  }
  const isSlow = services.reduce((sum, { desired }) => sum + desired, 0) > LARGE_SWARM_TASKS
  const unstableTasks =
    isSlow && earlyTasks === null && !needsAll() ? await readUnstableServiceTasks(engine, base, signal) : null
  if (unstableTasks !== null) {
    const snapshot = await runInSlices(withAllTasks(base, unstableTasks, now))
    return toResult({ ...snapshot, state: { ...snapshot.state, partial: true } })
  }
  if (isSlow) await publishPreview()
  const tasksResponse = earlyTasks ?? requestAllTasks(engine, signal)
  const reading = tasksResponse.then((items) => tasksByService(items, base.state.services, base.state.nodes))
  reading.catch(() => {})
  const isLate = (await waitAtMost(reading, PREVIEW_DELAY_MS, signal)) === undefined
  if (isLate && !isSlow && !signal.aborted) await publishPreview()
  return toResult(await runInSlices(withAllTasks(base, await reading, now)))
}

/**
 * Loads tasks only for unstable services, whose replica counts alone may be misleading. Returns null if too
 * many services are unstable or too many nodes are down.
 */
async function readUnstableServiceTasks(
  engine: Engine,
  { state: { services, nodes }, exitsOf }: FeedSnapshot,
  signal: AbortSignal,
): Promise<FeedSnapshot['tasksOf'] | null> {
  const down = [...nodes.values()].filter(({ state }) => state === 'down')
  if (down.length > nodes.size * MAX_UNSTABLE_RATIO) return null
  const onDownNodes = await findServicesOnNodes(engine, down, signal)
  const unstable = [...services.values()].filter(
    ({ id, health }) => health !== 'running' || exitsOf.has(id) || onDownNodes.has(id),
  )
  if (unstable.length > services.size * MAX_UNSTABLE_RATIO) return null
  return listTasksOf(engine, unstable, nodes, signal, Infinity)
}

function* withAllTasks(
  base: FeedSnapshot,
  tasksOf: FeedSnapshot['tasksOf'],
  now: number,
): SliceableWork<FeedSnapshot> {
  const read = [...tasksOf]
  const chunks: FeedSnapshot[] = []
  for (let from = 0; from < read.length; from += SERVICES_PER_CHUNK) {
    chunks.push(withTasks(base, new Map(read.slice(from, from + SERVICES_PER_CHUNK)), now, tasksOf).snapshot)
    yield
  }
  const snapshot = mergeChunks(base, chunks)
  return { ...snapshot, state: { ...snapshot.state, synced: true } }
}

/** Merges snapshots that each cover a subset of the services. */
function mergeChunks(base: FeedSnapshot, chunks: readonly FeedSnapshot[]): FeedSnapshot {
  const services = new Map(base.state.services)
  const taskStates = new Map(base.state.taskStates)
  const tasks = new Map(base.state.tasks)
  const tasksOf = new Map(base.tasksOf)
  const exitsOf = new Map(base.exitsOf)
  const copy = <T>(into: Map<string, T>, from: ReadonlyMap<string, T>, id: string): void => {
    const value = from.get(id)
    if (value !== undefined) into.set(id, value)
  }
  for (const chunk of chunks) {
    for (const [id, task] of chunk.state.tasks) tasks.set(id, task)
    for (const id of chunk.tasksOf.keys()) {
      copy(services, chunk.state.services, id)
      copy(taskStates, chunk.state.taskStates, id)
      copy(tasksOf, chunk.tasksOf, id)
      copy(exitsOf, chunk.exitsOf, id)
    }
  }
  return { state: { ...base.state, services, tasks, taskStates }, tasksOf, exitsOf }
}

async function readServices(
  engine: Engine,
  signal: AbortSignal,
): Promise<{ readonly services: readonly Service[]; readonly marks: Map<string, string> }> {
  const services: Service[] = []
  const fingerprints = new Map<string, string>()
  for await (const items of await streamRawServices(engine, signal))
    for (const item of items) {
      const { id, mark: fingerprint } = getServiceFingerprint(item)
      fingerprints.set(id, fingerprint)
      services.push(normalizeService(item))
    }
  return { services, marks: fingerprints }
}
