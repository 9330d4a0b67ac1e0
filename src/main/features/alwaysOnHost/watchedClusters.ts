// Keeps each cluster that the always-on host watches in step with it: its access to the nodes, and the swarm's record.
import { AppError } from '#shared/errors.ts'
import { isLive } from '#shared/model/connection.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { Core } from '#core/core.ts'
import { resolveSshRoute } from '#core/ssh/sshRoute.ts'
import type { HostConnection } from './hostConnection.ts'
import type { HostMarkers } from './hostMarkers.ts'
import type { ClusterAccess } from './nodeAccess/accessSteps.ts'
import { checkNodeAccess } from './nodeAccess/checkNodeAccess.ts'
import { grantNodeAccess, type WatchedCluster } from './nodeAccess/grantNodeAccess.ts'
import type { HostLink } from './routing/hostLink.ts'

const CHECK_INTERVAL_MS = 15_000
const GRANT_TIMEOUT_MS = 5 * 60_000

interface WatchedClustersDeps {
  readonly link: HostLink
  readonly hostConnection: HostConnection
  readonly markers: HostMarkers
  /** Whether an operation is changing the cluster's nodes or the host, so that missing access is expected. */
  readonly isChanging: (connectionId: string) => boolean
}

export class WatchedClusters {
  readonly #core: Core
  readonly #deps: WatchedClustersDeps
  /** The latest check of each cluster. Deleting an entry discards its result, and makes the next check due. */
  readonly #checks = new Map<string, { at: number; isRunning: boolean }>()

  constructor(core: Core, deps: WatchedClustersDeps) {
    this.#core = core
    this.#deps = deps
  }

  /** Returns null if the host does not watch the cluster. */
  access(connectionId: string): ClusterAccess | null {
    const { link } = this.#deps
    if (link.name === null || link.remoteId(connectionId) === null) return null
    return {
      hostName: link.name,
      use: (task, signal) => this.#use(connectionId, task, signal),
      grant: (nodeIds, signal) => this.#grant(connectionId, nodeIds, withTimeout(signal, GRANT_TIMEOUT_MS)),
    }
  }

  async checkIfDue(now: number): Promise<void> {
    const clusters = this.#core.clusters.all().filter(({ demo }) => !demo)
    await Promise.all(clusters.map(({ id }) => this.#check(id, now)))
  }

  /** Never rejects. */
  async onMoved(connectionId: string): Promise<void> {
    this.#checks.delete(connectionId)
    // The link must know the cluster before a node is added.
    await Promise.all([this.#deps.link.settled(), this.#mark(connectionId, true)]).catch(this.#logFailure)
  }

  #use<T>(
    connectionId: string,
    task: (cluster: WatchedCluster) => Promise<T>,
    signal: AbortSignal,
  ): Promise<T> {
    return this.#deps.link.call(
      connectionId,
      (_, remoteId, remote) => task({ connectionId, remoteId, remote }),
      { signal },
    )
  }

  async #grant(connectionId: string, nodeIds: readonly string[], signal: AbortSignal): Promise<void> {
    const { clusters } = this.#core
    const grant = (cluster: WatchedCluster) => grantNodeAccess(cluster, nodeIds, this.#core, signal)
    const problems = await this.#use(connectionId, grant, signal)
    this.#checks.delete(connectionId)
    if (problems.length > 0)
      throw new AppError('host.commandFailed', problems.join('\n'), {
        hint: 'Check that the node accepts SSH logins from this computer and from the always-on host.',
      })
    const failures = clusters.snapshot(connectionId)?.hostAccessFailures ?? []
    clusters.setHostAccessFailures(
      connectionId,
      failures.filter(({ nodeId }) => !nodeIds.includes(nodeId)),
    )
  }

  async #check(connectionId: string, now: number): Promise<void> {
    const { clusters, work } = this.#core
    const { link, isChanging } = this.#deps
    const state = clusters.snapshot(connectionId)
    if (!isLive(state) || isChanging(connectionId)) return
    const status = link.status(connectionId).state
    // An absent host is reported once, not for each node.
    if (status !== 'connected') clusters.setHostAccessFailures(connectionId, [])
    if (link.remoteId(connectionId) === null || status === 'connecting' || status === 'unreachable') return
    const last = this.#checks.get(connectionId)
    if (last && (last.isRunning || Math.abs(now - last.at) < CHECK_INTERVAL_MS)) return
    const check = { at: now, isRunning: true }
    this.#checks.set(connectionId, check)
    const checkNodes = async (cluster: WatchedCluster): Promise<void> => {
      const failures = await checkNodeAccess(cluster, state)
      if (this.#checks.get(connectionId) === check) clusters.setHostAccessFailures(connectionId, failures)
    }
    // A host that a colleague has forgotten is disconnected from the cluster, and must not be named again.
    if (status !== 'clusterUnreachable') await this.#mark(connectionId, false).catch(this.#logFailure)
    if (status === 'connected') await this.#use(connectionId, checkNodes, work.signal).catch(this.#logFailure)
    check.isRunning = false
  }

  async #mark(connectionId: string, replace: boolean): Promise<void> {
    const { hostConnection, markers } = this.#deps
    if (!replace && markers.get(connectionId) !== null) return
    const { name, endpoint } = hostConnection.require()
    if (endpoint.kind !== 'ssh') return
    // An alias from this computer's SSH config means nothing to a colleague.
    const { host, port } = (await resolveSshRoute(endpoint, this.#core.transportDeps)).at(-1) ?? endpoint
    await markers.write(connectionId, { name, host, port }, replace)
  }

  readonly #logFailure = (error: unknown): void => {
    if (!this.#core.work.signal.aborted)
      this.#core.deps.log('info', 'A check of the always-on host’s cluster failed', { error: String(error) })
  }
}
