// Runs network tests between nodes, on a schedule and on demand. Only one Swarmdeck process runs the scheduled
// tests, but every process reports repeated failures in the cluster's health.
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
  /** Returns null if the connection is not in use. Never opens it. */
  readonly picture: (connectionId: string) => ClusterState | null
  readonly nodeLinks: Pick<NodeLinks, 'hostUnlessRefused'>
  /** Receives the routes to report in the cluster's health. */
  readonly judge: (connectionId: string, broken: readonly BrokenWay[]) => void
  readonly log: Log
}

const lookEvery = 5_000
/** Nodes are busy right after they join or restart. */
const settledMs = 30_000
/** A new failure is retested soon to confirm it. */
const againMs = 20_000
/** A broken network is tested more often than a healthy one. */
const brokenMs = 2 * 60_000
const longestMs = 5 * 60_000
const together = 2

interface Known {
  readonly kept: KeptNetwork
  readonly seenAt: number
  readonly triedAt: number
  /** Ids and Docker versions of the ready nodes. `changedAt` is when they last changed, or null once tested. */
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
   * @param getSavedIds all saved connections
   * @param getScheduledIds the connections that this process tests on a schedule
   * @returns a function that stops the tests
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
      this.#closed.abort(new AppError('cancelled', 'Swarmdeck is shutting down.'))
    }
  }

  state(connectionId: string): NetworkState {
    const { everyMinutes, latest, overlay } = this.#parts.book.of(connectionId)
    const running = this.#running.has(connectionId)
    return { everyMinutes, latest, overlay, running, earlier: this.#parts.book.earlier(connectionId) }
  }

  async *watch(connectionId: string, signal: AbortSignal): AsyncGenerator<NetworkState> {
    const read = (): NetworkState => {
      // The demo is tested only while the page is open.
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

  /** Tests all ports between all nodes now. Errors: `connection.notConnected`, `store.failed`. */
  async test(connectionId: string): Promise<NetworkState> {
    await this.#running.get(connectionId)
    if (this.#members(connectionId) === null)
      throw new AppError('connection.notConnected', 'This cluster is not connected.')
    await this.#begin(connectionId, true)
    return this.state(connectionId)
  }

  /** Copies stored results into the cluster's health, whichever process ran the test. */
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

  /** @param settleMs how long the cluster must have been tracked before its first test */
  #isDue(connectionId: string, now: number, settled = settledMs): boolean {
    const known = this.#known.get(connectionId)
    const members = this.#members(connectionId)
    if (known === undefined || members === null || this.#running.has(connectionId)) return false
    if (members !== known.members) {
      // Each change restarts the delay, so a rolling upgrade of the nodes triggers only one test.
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

  /** Joins the ids and Docker versions of the ready nodes. Returns null if no test is possible now. */
  #members(connectionId: string): string | null {
    const state = this.#parts.picture(connectionId)
    if (!isLive(state)) return null
    const ready = [...state.nodes.values()].filter((node) => node.state === 'ready')
    return ready.length < 2 ? null : ready.map(({ id, engineVersion }) => `${id} ${engineVersion}`).join()
  }

  /** Rejects only with `store.failed`. */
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

/** Broken routes are retested early, unless one of their nodes could not take part in the test. */
function waitFor(latest: NetworkTest | null): number {
  const silent = new Set(latest?.nodes.flatMap(({ id, untested }) => (untested === '' ? [] : [id])))
  const broken = latest?.broken.filter(({ from, to }) => !silent.has(from) && !silent.has(to)) ?? []
  if (broken.some(({ tests }) => tests < provenAfter)) return againMs
  return broken.length > 0 ? brokenMs : Infinity
}

const isSimulated = ({ engineLabels }: Pick<SwarmNode, 'engineLabels'>): boolean =>
  engineLabels['swarmdeck.demo'] === 'true'
