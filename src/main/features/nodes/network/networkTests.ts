// Tests the network between the nodes of all clusters, again and again in one program at a time, and by hand. What several tests in a
// row found broken stands in the cluster's health, in every program.
import { byName } from '../../../../shared/text/byName.ts'
import { isLive } from '../../../../shared/model/connection.ts'
import { AppError } from '../../../../shared/errors.ts'
import type { Remedy } from '../../../../shared/model/machineCheck.ts'
import {
  provenAfter,
  type BrokenWay,
  type NetworkState,
  type NetworkTest,
  type OverlayTest,
} from '../../../../shared/model/networkTest.ts'
import type { SwarmNode } from '../../../../shared/model/node.ts'
import type { Log } from '../../../core/deps.ts'
import { addressIn } from '../../../core/nodeLinks/knownNodes.ts'
import type { NodeLinks } from '../../../core/nodeLinks/nodeLinks.ts'
import type { ClusterState } from '../../../core/state/clusterState.ts'
import { pollChanges } from '../../../core/jobs/changesOf.ts'
import { startPeriodicJob } from '../../../core/jobs/periodicJob.ts'
import type { KeptNetwork, NetworkBook } from './networkBook.ts'
import { demoTest } from './demoTest.ts'
import { testNetwork, type TestWish } from './testNetwork.ts'

export interface NetworkParts {
  readonly book: NetworkBook
  /** The live picture of a connection that is in use; null where it is not. Opens nothing. */
  readonly picture: (connectionId: string) => ClusterState | null
  readonly nodeLinks: Pick<NodeLinks, 'hostUnlessRefused'>
  /** Told what stands in the cluster's health. */
  readonly judge: (connectionId: string, broken: readonly BrokenWay[]) => void
  readonly log: Log
}

/** Milliseconds. */
const lookEvery = 5_000
/** Nodes that have just come, or come back, have other things to do. */
const settledMs = 30_000
/** A loss that was seen once is looked at again soon, */
const againMs = 20_000
/** and one that lasts more often than all that is well. */
const brokenMs = 2 * 60_000
const longestMs = 5 * 60_000
/** Clusters that are tested side by side. */
const together = 2

interface Known {
  readonly kept: KeptNetwork
  readonly seenAt: number
  readonly triedAt: number
  /** Ids and versions of the nodes that take part, and since when it is these; null once they were tested. */
  readonly members: string
  readonly changedAt: number | null
  readonly round: number
}

export class NetworkTests {
  readonly #parts: NetworkParts
  readonly #known = new Map<string, Known>()
  readonly #running = new Map<string, Promise<void>>()
  readonly #closed = new AbortController()

  constructor(parts: NetworkParts) {
    this.#parts = parts
  }

  /**
   * @param all connections that are saved
   * @param ours those that this program tests by itself
   * @returns how to stop
   */
  start(all: () => readonly string[], ours: () => readonly string[]): () => void {
    const stop = startPeriodicJob({
      intervalMs: lookEvery,
      log: this.#parts.log,
      failureMessage: 'The network between nodes could not be tested',
      run: () => {
        const saved = new Set(all())
        for (const id of this.#known.keys()) if (!saved.has(id)) this.#known.delete(id)
        for (const id of saved) this.#follow(id)
        for (const id of ours())
          if (this.#running.size < together && this.#isDue(id, Date.now())) void this.#begin(id, false)
      },
    })
    return () => {
      stop()
      this.#closed.abort(new AppError('cancelled', 'Swarmdeck ends.'))
    }
  }

  state(connectionId: string): NetworkState {
    const { everyMinutes, latest, overlay } = this.#parts.book.of(connectionId)
    const running = this.#running.has(connectionId)
    return { everyMinutes, latest, overlay, running, earlier: this.#parts.book.earlier(connectionId) }
  }

  async *watch(connectionId: string, signal: AbortSignal): AsyncGenerator<NetworkState> {
    const read = (): NetworkState => {
      // The demo is tested only while somebody looks.
      if ([...(this.#parts.picture(connectionId)?.nodes.values() ?? [])].some(isSimulated)) {
        this.#follow(connectionId)
        if (this.#isDue(connectionId, Date.now(), 0)) void this.#begin(connectionId, false)
      }
      return this.state(connectionId)
    }
    yield* pollChanges(read, 1_000, signal)
  }

  setInterval(connectionId: string, minutes: number): void {
    this.#parts.book.setInterval(connectionId, minutes)
  }

  remedy(connectionId: string, nodeId: string, port: string): Remedy | null {
    const offered = this.#parts.book.of(connectionId).latest?.broken.flatMap(({ remedies }) => remedies) ?? []
    return offered.find(({ id, machineId }) => machineId === nodeId && id.endsWith(`:${port}`)) ?? null
  }

  addOverlay(connectionId: string, test: OverlayTest): void {
    this.#parts.book.addOverlay(connectionId, test)
  }

  /** All ports of all pairs of nodes, at once. Errors: `connection.notConnected`, `store.failed`. */
  async test(connectionId: string): Promise<NetworkState> {
    await this.#running.get(connectionId)
    if (this.#members(connectionId) === null)
      throw new AppError('connection.notConnected', 'This cluster is not connected.')
    await this.#begin(connectionId, true)
    return this.state(connectionId)
  }

  /** What was found stands in the health of the cluster, whichever program found it. */
  #follow(connectionId: string): void {
    const { book, picture, judge } = this.#parts
    if (picture(connectionId) === null) return
    const known = this.#known.get(connectionId)
    const isNew = known === undefined || known.kept.changedAt !== book.changedAt(connectionId)
    const kept = isNew ? book.of(connectionId) : known.kept
    const fresh = { seenAt: Date.now(), triedAt: 0, members: '', changedAt: null, round: 0 }
    if (isNew) this.#known.set(connectionId, { ...fresh, ...known, kept })
    judge(connectionId, kept.latest?.broken.filter(({ tests }) => tests >= provenAfter) ?? [])
  }

  /** @param settled milliseconds that it must have been there before its first test */
  #isDue(connectionId: string, now: number, settled = settledMs): boolean {
    const known = this.#known.get(connectionId)
    const members = this.#members(connectionId)
    if (known === undefined || members === null || this.#running.has(connectionId)) return false
    if (members !== known.members) {
      // The clock begins anew with each change: nodes that are updated one after the other are tested once.
      const changedAt = known.members === '' ? null : now
      this.#known.set(connectionId, { ...known, members, changedAt })
      return false
    }
    const { everyMinutes, latest } = known.kept
    if (everyMinutes === 0 || now - known.seenAt < settled) return false
    const last = Math.max(known.triedAt, latest === null ? 0 : Date.parse(latest.at))
    const isChanged = known.changedAt !== null && now - known.changedAt >= settledMs
    return isChanged || now - last >= Math.min(everyMinutes * 60_000, waitFor(latest))
  }

  /** Ids and versions of the nodes that take part; null where nothing can be tested now. */
  #members(connectionId: string): string | null {
    const state = this.#parts.picture(connectionId)
    if (!isLive(state)) return null
    const ready = [...state.nodes.values()].filter((node) => node.state === 'ready')
    return ready.length < 2 ? null : ready.map(({ id, engineVersion }) => `${id} ${engineVersion}`).join()
  }

  /** Never rejects but for `store.failed`. */
  #begin(connectionId: string, isWhole: boolean): Promise<void> {
    const running = this.#test(connectionId, isWhole).finally(() => this.#running.delete(connectionId))
    this.#running.set(connectionId, running)
    if (!isWhole)
      running.catch((error: unknown) =>
        this.#parts.log('warn', 'The network between nodes could not be tested', { error: String(error) }),
      )
    return running
  }

  async #test(connectionId: string, isWhole: boolean): Promise<void> {
    const { book, picture, nodeLinks } = this.#parts
    const state = picture(connectionId)
    const known = this.#known.get(connectionId)
    const round = (known?.round ?? 0) + 1
    if (known !== undefined)
      this.#known.set(connectionId, { ...known, triedAt: Date.now(), changedAt: null, round })
    const nodes = [...(state?.nodes.values() ?? [])]
      .filter((node) => node.state === 'ready')
      .map((node) => ({
        id: node.id,
        name: node.hostname,
        address: addressIn(node),
        manager: node.role === 'manager',
      }))
      .toSorted((one, other) => byName(one.name, other.name))
    const wish: TestWish = {
      nodes,
      host: (nodeId, signal) => nodeLinks.hostUnlessRefused(connectionId, nodeId, signal),
      dataPathPort: state?.info?.dataPathPort || 4789,
      isWhole,
      before: book.of(connectionId).latest,
      round,
    }
    const signal = AbortSignal.any([this.#closed.signal, AbortSignal.timeout(longestMs)])
    const simulated = [...(state?.nodes.values() ?? [])].find(isSimulated)
    const test = await (simulated === undefined
      ? testNetwork(wish, signal)
      : demoTest(wish, await wish.host(simulated.id, signal), signal))
    book.addTest(connectionId, test)
    this.#follow(connectionId)
  }
}

/** Milliseconds until a loss is looked at again. A node that cannot be asked can wait. */
function waitFor(latest: NetworkTest | null): number {
  const silent = new Set(latest?.nodes.flatMap(({ id, untested }) => (untested === '' ? [] : [id])))
  const broken = latest?.broken.filter(({ from, to }) => !silent.has(from) && !silent.has(to)) ?? []
  if (broken.some(({ tests }) => tests < provenAfter)) return againMs
  return broken.length > 0 ? brokenMs : Infinity
}

const isSimulated = ({ engineLabels }: Pick<SwarmNode, 'engineLabels'>): boolean =>
  engineLabels['swarmdeck.demo'] === 'true'
