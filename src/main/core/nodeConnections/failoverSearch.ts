// Finds another manager for a cluster connection whose saved manager is unavailable.
import { AppError } from '#shared/errors.ts'
import type { UnusableManager } from '#shared/model/connection.ts'
import type { NodeConnectionState } from '#shared/model/nodeConnection.ts'
import { withTimeout, runWithTimeout } from '#shared/util/withTimeout.ts'
import { readMembership, type SwarmMembership } from '../docker/membership/swarmMembership.ts'
import { toAppError } from '../docker/toAppError.ts'
import type { Host, OpenHost } from '../hosts/host.ts'
import { FAILED_LOGIN_DELAY_MS, isFailedLogin, isInconclusiveAuthFailure } from '../jobs/retryPolicy.ts'
import type { KnownNodes } from './knownNodes.ts'
import { NoFallbackManagerError, type FallbackManager } from './nodeConnections.ts'
import type { NodeConnectionRow } from './nodeConnectionTable.ts'
import type { NodeRoutes } from './nodeRoutes.ts'
import type { RouteCandidate } from './routeCandidates.ts'

interface FailoverSearchDeps {
  readonly knownNodes: KnownNodes
  readonly routes: NodeRoutes
  readonly openHost: OpenHost
  savedNodeId(): string | null
  getState(nodeId: string): NodeConnectionState | undefined
  host(nodeId: string, signal: AbortSignal): Promise<Host>
  route(nodeId: string, signal: AbortSignal): Promise<RouteCandidate>
}

/** Must exceed the 20 s that a manager takes to respond when the swarm has no leader. */
const FAILOVER_TIMEOUT_MS = 25_000
/** A manager responds within this time if the swarm has a leader. */
const MEMBERSHIP_CHECK_TIMEOUT_MS = 1_500

/** Only an active manager can report the state of the swarm. */
function assertActiveManager({ nodeId, hostname: name }: NodeConnectionRow, found: SwarmMembership): void {
  const { state, manager } = found
  if (found.nodeId !== null && found.nodeId !== nodeId)
    throw new AppError('nodeLink.otherMachine', `A different node now responds at the address of ${name}.`)
  if (state === 'locked') throw new AppError('swarm.locked', `${name} is locked because Docker restarted.`)
  if (state === 'active' && manager) return
  throw new AppError('swarm.notManager', `${name} is not currently an active manager.`)
}

export class FailoverSearch {
  readonly #deps: FailoverSearchDeps
  /** The last rejected login, by node ID. The search for a manager repeats every few seconds. */
  readonly #rejections = new Map<string, { readonly error: AppError; readonly at: number }>()

  constructor(deps: FailoverSearchDeps) {
    this.#deps = deps
  }

  /** Returns the failover candidates: all known managers except the one in the connection settings. */
  otherManagers(): readonly NodeConnectionRow[] {
    const saved = this.#deps.savedNodeId()
    return this.#deps.knownNodes.all().filter(({ manager, nodeId }) => manager && nodeId !== saved)
  }

  /**
   * Returns the first manager from `otherManagers` that responds, or null if that list is empty. Throws
   * `NoFallbackManagerError` if none responds.
   */
  async otherManager(signal: AbortSignal): Promise<FallbackManager | null> {
    const others = this.otherManagers()
    if (others.length === 0) return null
    const deadline = withTimeout(signal, FAILOVER_TIMEOUT_MS)
    const failed: UnusableManager[] = []
    const attempts = others.map(async (row) => {
      const { nodeId, hostname: name } = row
      try {
        const { endpoint, secrets } =
          (await this.#tryKnownRoute(row, deadline)) ?? (await this.#findNewRoute(row, deadline))
        return { nodeId, name, endpoint, secrets }
      } catch (thrown) {
        const error = deadline.aborted
          ? new AppError('timeout', `${name} did not respond within ${FAILOVER_TIMEOUT_MS / 1000} s.`)
          : toAppError(thrown, `Connecting to ${name}`)
        failed.push({ nodeId, name, error: error.toData() })
        throw error
      }
    })
    try {
      return await Promise.any(attempts)
    } catch {
      signal.throwIfAborted()
      throw new NoFallbackManagerError(failed.sort((one, other) => one.name.localeCompare(other.name, 'en')))
    }
  }

  /**
   * Connects to a manager through its custom endpoint or its last working route, and checks that Docker
   * responds. Returns null if neither exists. The node's ID and role are checked only if Docker reports them
   * promptly, because that takes 20 s in a swarm with no leader.
   */
  async #tryKnownRoute(row: NodeConnectionRow, signal: AbortSignal): Promise<RouteCandidate | null> {
    const way = (await this.#deps.routes.getCandidates(row)).find(
      (each) => each.way === 'own' || (each.way === row.way && each.way !== 'connection'),
    )
    if (way === undefined) return null
    this.#assertNoRecentRejection(row.nodeId)
    const host = this.#deps.openHost(way.endpoint, way.secrets)
    try {
      const engine = await host.engine(signal)
      const read = (deadline: AbortSignal) => readMembership(engine, deadline)
      const membership = await runWithTimeout(signal, MEMBERSHIP_CHECK_TIMEOUT_MS, read, () => null)
      if (membership !== null) assertActiveManager(row, membership)
      return way
    } catch (error) {
      if (error instanceof AppError && isFailedLogin(error) && !isInconclusiveAuthFailure(error))
        this.#rejections.set(row.nodeId, { error, at: Date.now() })
      throw error
    } finally {
      await host.close()
    }
  }

  #assertNoRecentRejection(nodeId: string): void {
    const rejection = this.#rejections.get(nodeId)
    const state = this.#deps.getState(nodeId)
    if (rejection === undefined || Date.now() - rejection.at >= FAILED_LOGIN_DELAY_MS) return
    const hasConnectedSince = state?.state === 'ready' && Date.parse(state.testedAt) > rejection.at
    if (!hasConnectedSince) throw rejection.error
  }

  async #findNewRoute(row: NodeConnectionRow, signal: AbortSignal): Promise<RouteCandidate> {
    const host = await this.#deps.host(row.nodeId, signal)
    assertActiveManager(row, await readMembership(await host.engine(signal), signal))
    return this.#deps.route(row.nodeId, signal)
  }
}
