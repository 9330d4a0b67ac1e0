// Runs network tests between nodes, on a schedule and on demand. If several Swarmdeck processes share a
// database, only one of them runs the scheduled tests. Every process reads the results. Routes that have
// failed repeatedly are reported as cluster health problems.
import { byName } from '#shared/text/naturalSort.ts'
import { isLive } from '#shared/model/connection.ts'
import { AppError } from '#shared/errors.ts'
import type { Remedy } from '#shared/model/setup/machineCheck.ts'
import {
  CONFIRM_AFTER_TESTS,
  type AdvertisedAddress,
  type BrokenRoute,
  type NetworkState,
  type NetworkTest,
  type OverlayTest,
} from '#shared/model/setup/networkTest.ts'
import { getNodeAddress, type SwarmNode } from '#shared/model/swarm/node.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { DEFAULT_DATA_PATH_PORT } from '#shared/model/swarm/swarm.ts'
import type { Log } from '#core/deps.ts'
import type { NodeConnections } from '#core/nodeConnections/nodeConnections.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { pollChanges } from '#core/jobs/watchChanges.ts'
import { startPeriodicJob } from '#core/jobs/periodicJob.ts'
import type { StoredNetworkState, NetworkTestStore } from './networkTestStore.ts'
import { runDemoNetworkTest } from './demoNetworkTest.ts'
import { runNetworkTest, selectInconclusive, type NetworkTestOptions } from './runNetworkTest.ts'

export interface NetworkMonitorDeps {
  readonly store: NetworkTestStore
  /** Returns the cached cluster state, or null if the cluster's connection is not open. Does not connect. */
  readonly getState: (connectionId: string) => ClusterState | null
  readonly nodeConnections: Pick<NodeConnections, 'host'>
  /** Reports the node-to-node routes that have failed repeatedly, the latest overlay test and the moved nodes. */
  readonly reportBrokenRoutes: (
    connectionId: string,
    broken: readonly BrokenRoute[],
    overlay: OverlayTest | null,
    moved: readonly AdvertisedAddress[],
  ) => void
  readonly log: Log
}

const POLL_INTERVAL_MS = 5_000
/** Nodes are busy right after they join or restart, so the next test waits this long. */
const NODE_STARTUP_DELAY_MS = 30_000
/** A new failure is retested soon to confirm it. */
const CONFIRM_DELAY_MS = 20_000
/** A broken network is tested more often than a healthy one. */
const BROKEN_INTERVAL_MS = 2 * 60_000
const TEST_TIMEOUT_MS = 5 * 60_000
const MAX_CONCURRENT_TESTS = 2

interface TrackedCluster {
  readonly stored: StoredNetworkState
  readonly seenAt: number
  readonly triedAt: number
  /** The IDs, addresses and Docker versions of the ready nodes, joined into one string to detect changes. */
  readonly members: string
  /** When the ready nodes last changed. Null if a test has run since then. */
  readonly changedAt: number | null
  readonly round: number
}

export class NetworkMonitor {
  readonly #deps: NetworkMonitorDeps
  readonly #tracked = new Map<string, TrackedCluster>()
  readonly #running = new Map<string, Promise<void>>()
  readonly #closed = new AbortController()

  constructor(deps: NetworkMonitorDeps) {
    this.#deps = deps
  }

  /**
   * @param getSavedIds returns the IDs of all saved connections
   * @param getScheduledIds returns the IDs of the connections that this process tests on a schedule
   * @returns a function that stops the tests
   */
  start(getSavedIds: () => readonly string[], getScheduledIds: () => readonly string[]): () => void {
    const stop = startPeriodicJob({
      intervalMs: POLL_INTERVAL_MS,
      log: this.#deps.log,
      failureMessage: 'The network between nodes could not be tested',
      run: () => {
        const saved = new Set(getSavedIds())
        for (const id of this.#tracked.keys()) if (!saved.has(id)) this.#tracked.delete(id)
        for (const id of saved) this.#syncHealth(id)
        for (const id of getScheduledIds())
          if (this.#running.size < MAX_CONCURRENT_TESTS && this.#isDue(id, Date.now()))
            void this.#startTest(id, false)
      },
    })
    return () => {
      stop()
      this.#closed.abort(new AppError('cancelled', 'Swarmdeck is shutting down.'))
    }
  }

  state(connectionId: string): NetworkState {
    const { everyMinutes, latest, overlay } = this.#deps.store.get(connectionId)
    const running = this.#running.has(connectionId)
    return { everyMinutes, latest, overlay, running, earlier: this.#deps.store.earlier(connectionId) }
  }

  async *watch(connectionId: string, signal: AbortSignal): AsyncGenerator<NetworkState> {
    const read = (): NetworkState => {
      // The demo swarm is tested only while a client is watching the network results.
      if ([...(this.#deps.getState(connectionId)?.nodes.values() ?? [])].some(isSimulated)) {
        this.#syncHealth(connectionId)
        if (this.#isDue(connectionId, Date.now(), 0)) void this.#startTest(connectionId, false)
      }
      return this.state(connectionId)
    }
    yield* pollChanges(read, 1_000, signal)
  }

  setInterval(connectionId: string, minutes: number): void {
    this.#deps.store.setInterval(connectionId, minutes)
  }

  remedy(connectionId: string, nodeId: string, port: string): Remedy | null {
    const fixes = this.#deps.store.get(connectionId).latest?.broken.flatMap(({ remedies }) => remedies) ?? []
    return fixes.find(({ id, machineId }) => machineId === nodeId && id.endsWith(`:${port}`)) ?? null
  }

  addOverlay(connectionId: string, test: OverlayTest): void {
    this.#deps.store.addOverlay(connectionId, test)
    this.#syncHealth(connectionId)
  }

  /** Tests all ports between all nodes immediately. Throws AppError `connection.notConnected` or `store.failed`. */
  async test(connectionId: string): Promise<NetworkState> {
    await this.#running.get(connectionId)
    if (this.#membershipKey(connectionId) === null)
      throw new AppError('connection.notConnected', 'This cluster is not connected.')
    await this.#startTest(connectionId, true)
    return this.state(connectionId)
  }

  /**
   * Updates the cluster's health from the latest stored test, which another Swarmdeck process may have run.
   */
  #syncHealth(connectionId: string): void {
    const { store, getState, reportBrokenRoutes } = this.#deps
    if (getState(connectionId) === null) return
    const tracked = this.#tracked.get(connectionId)
    const isNew = tracked === undefined || tracked.stored.changedAt !== store.changedAt(connectionId)
    const stored = isNew ? store.get(connectionId) : tracked.stored
    const defaults = { seenAt: Date.now(), triedAt: 0, members: '', changedAt: null, round: 0 }
    if (isNew) this.#tracked.set(connectionId, { ...defaults, ...tracked, stored })
    reportBrokenRoutes(
      connectionId,
      stored.latest?.broken.filter(({ tests }) => tests >= CONFIRM_AFTER_TESTS) ?? [],
      stored.overlay,
      listMovedNodes(stored.latest),
    )
  }

  /** @param initialDelayMs how long to wait after connecting to a cluster before its first test */
  #isDue(connectionId: string, now: number, initialDelayMs = NODE_STARTUP_DELAY_MS): boolean {
    const tracked = this.#tracked.get(connectionId)
    const membershipKey = this.#membershipKey(connectionId)
    if (tracked === undefined || membershipKey === null || this.#running.has(connectionId)) return false
    if (membershipKey !== tracked.members) {
      // Every change to the nodes restarts the delay before the test, so a rolling upgrade triggers only one
      // test.
      const changedAt = tracked.members === '' ? null : now
      this.#tracked.set(connectionId, { ...tracked, members: membershipKey, changedAt })
      return false
    }
    const { everyMinutes, latest } = tracked.stored
    if (everyMinutes === 0 || now - tracked.seenAt < initialDelayMs) return false
    const last = Math.max(tracked.triedAt, latest === null ? 0 : Date.parse(latest.at))
    const isChanged = tracked.changedAt !== null && now - tracked.changedAt >= NODE_STARTUP_DELAY_MS
    return isChanged || now - last >= Math.min(everyMinutes * 60_000, getRetestDelayMs(latest))
  }

  /**
   * Returns a string that changes when the ready nodes, their addresses or versions change. Returns null if the
   * cluster is disconnected or has fewer than two ready nodes.
   */
  #membershipKey(connectionId: string): string | null {
    const state = this.#deps.getState(connectionId)
    if (!isLive(state)) return null
    const ready = [...state.nodes.values()].filter((node) => node.state === 'ready')
    return ready.length < 2
      ? null
      : ready.map((node) => `${node.id} ${getNodeAddress(node)} ${node.engineVersion}`).join()
  }

  /** Rejects if the test is aborted or its result cannot be stored. Resolves even if routes are broken. */
  #startTest(connectionId: string, isFull: boolean): Promise<void> {
    const running = this.#test(connectionId, isFull).finally(() => this.#running.delete(connectionId))
    this.#running.set(connectionId, running)
    if (!isFull)
      running.catch((error: unknown) =>
        this.#deps.log('warn', 'The network between nodes could not be tested', { error: String(error) }),
      )
    return running
  }

  async #test(connectionId: string, isFull: boolean): Promise<void> {
    const { store, getState, nodeConnections } = this.#deps
    const state = getState(connectionId)
    const tracked = this.#tracked.get(connectionId)
    const round = (tracked?.round ?? 0) + 1
    if (tracked !== undefined)
      this.#tracked.set(connectionId, { ...tracked, triedAt: Date.now(), changedAt: null, round })
    const nodes = [...(state?.nodes.values() ?? [])]
      .filter((node) => node.state === 'ready')
      .map((node) => ({
        id: node.id,
        name: node.hostname,
        address: getNodeAddress(node),
        manager: node.role === 'manager',
      }))
      .toSorted((one, other) => byName(one.name, other.name))
    const { latest } = store.get(connectionId)
    const addresses = latest?.addresses?.filter(({ nodeId }) => state?.nodes.has(nodeId))
    const options: NetworkTestOptions = {
      nodes,
      host: (nodeId, signal) => nodeConnections.host(connectionId, nodeId, signal),
      dataPathPort: state?.info?.dataPathPort || DEFAULT_DATA_PATH_PORT,
      hasEncryptedNetwork: [...(state?.networks.values() ?? [])].some(({ encrypted }) => encrypted),
      isFull,
      previous: latest && { ...latest, addresses },
      round,
    }
    const signal = withTimeout(this.#closed.signal, TEST_TIMEOUT_MS)
    const simulated = [...(state?.nodes.values() ?? [])].find(isSimulated)
    const test = await (simulated === undefined
      ? runNetworkTest(options, signal)
      : runDemoNetworkTest(options, await options.host(simulated.id, signal), signal))
    store.addTest(connectionId, test)
    this.#syncHealth(connectionId)
  }
}

/** Only the nodes that took part in the test, which leaves out the old entry of a server that has rejoined. */
const listMovedNodes = (test: NetworkTest | null): AdvertisedAddress[] =>
  test?.addresses?.filter(({ nodeId, move }) => move && test.nodes.some(({ id }) => id === nodeId)) ?? []

/**
 * Returns how soon broken routes should be tested again, or Infinity if there are none. A route is ignored
 * if the last test had no clear result for it.
 */
function getRetestDelayMs(latest: NetworkTest | null): number {
  if (latest === null) return Infinity
  const inconclusive = new Set(selectInconclusive(latest, latest.broken))
  const broken = latest.broken.filter((route) => !inconclusive.has(route))
  if (broken.some(({ tests }) => tests < CONFIRM_AFTER_TESTS)) return CONFIRM_DELAY_MS
  return broken.length > 0 || listMovedNodes(latest).length > 0 ? BROKEN_INTERVAL_MS : Infinity
}

export const isSimulated = ({ engineLabels }: Pick<SwarmNode, 'engineLabels'>): boolean =>
  engineLabels['swarmdeck.demo'] === 'true'
