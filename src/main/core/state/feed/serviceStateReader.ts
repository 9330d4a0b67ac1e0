// Reads the nodes, one service and its tasks in one round trip, for callers that do not depend on the other
// services. It bypasses the poller, which can be busy for seconds with the service list of a large swarm.
import { listTasks } from '../../docker/api/services.ts'
import type { Engine } from '../../docker/engine.ts'
import type { ClusterState } from '../clusterState.ts'
import { listNodes } from '../read/nodes.ts'
import { listRawServices } from '../read/rawServices.ts'
import { IDS_PER_REQUEST, tasksByService } from '../read/tasksByService.ts'
import { normalizeService } from '../records/serviceRecord.ts'
import { withNodes, withServices, withTasks, type FeedSnapshot } from './feedSnapshot.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'

interface ReaderDeps {
  engine(): Engine
  snapshot(): FeedSnapshot
}

interface Batch {
  readonly ids: Set<string>
  readonly state: Promise<ClusterState | null>
}

const READ_TIMEOUT_MS = 10_000

export class ServiceStateReader {
  readonly #deps: ReaderDeps
  /** The services for the next request. More can be added until the previous request has finished. */
  #next: Batch | null = null
  #last: Promise<unknown> = Promise.resolve()

  constructor(deps: ReaderDeps) {
    this.#deps = deps
  }

  /**
   * Returns the cached state with the result of the read applied. Returns null if the read fails, or if the
   * cached state does not know the service's current ID.
   * @param reference a name or full ID
   */
  async read(reference: string): Promise<ClusterState | null> {
    const id = findId(this.#deps.snapshot().state, reference)
    if (id === undefined) return null
    if (this.#next === null || this.#next.ids.size >= IDS_PER_REQUEST) this.#next = this.#createBatch()
    this.#next.ids.add(id)
    return this.#next.state
  }

  #createBatch(): Batch {
    const ids = new Set<string>()
    const state = this.#last.then(() => {
      if (this.#next?.ids === ids) this.#next = null
      return this.#readServices([...ids]).catch(() => null)
    })
    this.#last = state.then(() => null)
    return { ids, state }
  }

  async #readServices(ids: readonly string[]): Promise<ClusterState | null> {
    const engine = this.#deps.engine()
    const signal = abortAfter(READ_TIMEOUT_MS)
    const [nodes, rawServices, rawTasks] = await Promise.all([
      listNodes(engine, signal),
      listRawServices(engine, ids, signal),
      listTasks(engine, signal, { filters: { service: ids } }),
    ])
    const services = new Map(rawServices.map(normalizeService).map((each) => [each.id, each]))
    if (!ids.every((id) => services.has(id))) return null
    const now = Date.now()
    const snapshot = withServices(withNodes(this.#deps.snapshot(), nodes), [...services.values()], null, now)
    const tasks = await tasksByService([rawTasks], services, snapshot.state.nodes)
    return withTasks(snapshot, tasks, now).snapshot.state
  }
}

/** Docker cannot rename a service, so a name keeps its ID for as long as that ID exists. */
const findId = ({ services }: ClusterState, reference: string): string | undefined =>
  (services.get(reference) ?? [...services.values()].find(({ name }) => name === reference))?.id
