// The full sync. It also runs after each reconnect, because Docker cannot replay events far enough back.
// Loading all tasks of a large swarm takes seconds, so that happens only on demand and after a preview.
import type { Service } from '../../../../shared/model/service.ts'
import { pause } from '../../../../shared/util/pause.ts'
import type { Engine } from '../../docker/engine.ts'
import { inPortions, type Work } from '../../jobs/inPortions.ts'
import type { ClusterState } from '../clusterState.ts'
import { emptyClusterState } from '../clusterState.ts'
import { clusterInfo } from '../read/info.ts'
import { askedAnew } from '../leaderless.ts'
import { listNetworks } from '../read/networks.ts'
import { listNodes } from '../read/nodes.ts'
import { eachRawService } from '../read/rawServices.ts'
import { normalizeService, serviceHead } from '../records/serviceRecord.ts'
import { askAllTasks, listTasksOf, mostInBatches, servicesOn, tasksByService } from '../read/tasksOf.ts'
import { withNetworks, withNodes, withServices, withTasks, type Picture } from './picture.ts'

export interface FullReading {
  readonly picture: Picture
  /** Fingerprints for change detection, by service id. */
  readonly marks: ReadonlyMap<string, string>
}

export interface ReadingParts {
  readonly link: ClusterState['link']
  /** The recorded task exits of a swarm. */
  readonly exitsOf: (swarmId: string) => Picture['exitsOf']
  /** Receives an early snapshot, not marked `synced`, if the tasks are slow to load. */
  readonly preview: (picture: Picture) => void
  readonly needsAll: () => boolean
}

/** A preview is published if the tasks take longer than this. */
const tasksLate = 500
/** Small swarms request tasks up front to save a round trip. In larger ones, that would delay the services. */
const fewNodes = 50
/** Loading this many tasks is always slow. */
const manyTasks = 20_000
/** If a larger share of the services needs its tasks loaded, a partial snapshot saves too little. */
const mostUnsettled = 1 / 4
/** Tasks are processed in chunks to avoid blocking the event loop. */
const portion = 500

/**
 * GET /info, /swarm, /nodes, /services?status=true, /networks, /tasks.
 * @throws AppError `swarm.*` if there is no cluster to read
 */
export async function readCluster(
  engine: Engine,
  { link, exitsOf, preview, needsAll }: ReadingParts,
  signal: AbortSignal,
): Promise<FullReading> {
  const info = await askedAnew((each) => clusterInfo(engine, each), signal)
  const early = info.nodes <= fewNodes ? askAllTasks(engine, signal) : null
  // Prevents an unhandled rejection until the promise is awaited below.
  early?.catch(() => {})
  const [nodes, { services, marks }, networks] = await Promise.all([
    listNodes(engine, signal),
    readServices(engine, signal),
    listNetworks(engine, signal),
  ])
  const now = Date.now()
  const empty: Picture = {
    state: { ...emptyClusterState(link), info, asOf: new Date(now).toISOString() },
    tasksOf: new Map(),
    exitsOf: exitsOf(info.swarmId),
  }
  const base = withServices(withNetworks(withNodes(empty, nodes), networks), services, null, now)
  const giveBefore = async (): Promise<void> => {
    const unsettled = services.filter(({ health }) => health !== 'running').slice(0, mostInBatches)
    const read = await listTasksOf(engine, unsettled, base.state.nodes, signal)
    preview(withTasks(base, read, now).picture)
  }
  const isSlow = services.reduce((sum, { desired }) => sum + desired, 0) > manyTasks
  const some = isSlow && early === null && !needsAll() ? await readDoubtful(engine, base, signal) : null
  if (some !== null) {
    const picture = await inPortions(withAll(base, some, now))
    return { picture: { ...picture, state: { ...picture.state, partial: true } }, marks }
  }
  if (isSlow) await giveBefore()
  const asked = early ?? askAllTasks(engine, signal)
  const reading = asked.then((items) => tasksByService(items, base.state.services, base.state.nodes))
  reading.catch(() => {})
  const isLate = await Promise.race([reading.then(() => false), pause(tasksLate, signal).then(() => true)])
  if (isLate && !isSlow && !signal.aborted) await giveBefore()
  return { picture: await inPortions(withAll(base, await reading, now)), marks }
}

/** Loads the tasks of services for which Docker's counts are not enough. Null if there are too many. */
async function readDoubtful(
  engine: Engine,
  { state: { services, nodes }, exitsOf }: Picture,
  signal: AbortSignal,
): Promise<Picture['tasksOf'] | null> {
  const down = [...nodes.values()].filter(({ state }) => state === 'down')
  if (down.length > nodes.size * mostUnsettled) return null
  const onLost = await servicesOn(engine, down, signal)
  const doubtful = [...services.values()].filter(
    ({ id, health }) => health !== 'running' || exitsOf.has(id) || onLost.has(id),
  )
  if (doubtful.length > services.size * mostUnsettled) return null
  return listTasksOf(engine, doubtful, nodes, signal, Infinity)
}

function* withAll(base: Picture, tasksOf: Picture['tasksOf'], now: number): Work<Picture> {
  const read = [...tasksOf]
  const parts: Picture[] = []
  for (let from = 0; from < read.length; from += portion) {
    parts.push(withTasks(base, new Map(read.slice(from, from + portion)), now, tasksOf).picture)
    yield
  }
  const picture = joined(base, parts)
  return { ...picture, state: { ...picture.state, synced: true } }
}

/** Each chunk contributes only its own services. */
function joined(base: Picture, parts: readonly Picture[]): Picture {
  const services = new Map(base.state.services)
  const taskStates = new Map(base.state.taskStates)
  const tasks = new Map(base.state.tasks)
  const tasksOf = new Map(base.tasksOf)
  const exitsOf = new Map(base.exitsOf)
  const take = <T>(into: Map<string, T>, from: ReadonlyMap<string, T>, id: string): void => {
    const value = from.get(id)
    if (value !== undefined) into.set(id, value)
  }
  for (const part of parts) {
    for (const [id, task] of part.state.tasks) tasks.set(id, task)
    for (const id of part.tasksOf.keys()) {
      take(services, part.state.services, id)
      take(taskStates, part.state.taskStates, id)
      take(tasksOf, part.tasksOf, id)
      take(exitsOf, part.exitsOf, id)
    }
  }
  return { state: { ...base.state, services, tasks, taskStates }, tasksOf, exitsOf }
}

async function readServices(
  engine: Engine,
  signal: AbortSignal,
): Promise<{ readonly services: readonly Service[]; readonly marks: ReadonlyMap<string, string> }> {
  const services: Service[] = []
  const marks = new Map<string, string>()
  for await (const items of await eachRawService(engine, signal))
    for (const item of items) {
      const { id, mark } = serviceHead(item)
      marks.set(id, mark)
      services.push(normalizeService(item))
    }
  return { services, marks }
}
