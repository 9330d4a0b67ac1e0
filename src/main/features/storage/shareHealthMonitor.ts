// Checks mounted network shares in the background, so that a hung or full share is reported even if no
// Swarmdeck page is open.
import type { MountedShare } from '../../../shared/model/networkShare.ts'
import { volumeNames } from '../../../shared/model/service.ts'
import { pause } from '../../../shared/util/pause.ts'
import type { Log } from '../../core/deps.ts'
import { Semaphore } from '../../core/jobs/semaphore.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import { SHARE_CHECK_TIMEOUT_MS, type NodeShare } from '../../core/state/health/shareMounts.ts'

export interface ShareHealthMonitorDeps {
  /** The open clusters by connection ID, excluding demo clusters. */
  readonly clusters: () => ReadonlyMap<string, ClusterState>
  readonly check: (connectionId: string, nodeId: string, signal: AbortSignal) => Promise<NodeShare[]>
  readonly publish: (connectionId: string, shares: readonly MountedShare[]) => void
  readonly log: Log
}

interface NodeRecord {
  /**
   * The IDs of the tasks that mounted volumes on this node at the last check. A node without network shares
   * is checked again only when these IDs change.
   */
  readonly tasks: string
  readonly shares: readonly NodeShare[]
  readonly round: number
  readonly failures: number
}

const CHECK_INTERVAL_MS = 30_000
const MAX_NODES_PER_ROUND = 20
const CONCURRENT_CHECKS = 5
/**
 * After this many consecutive failed checks, a node's last result is discarded. The node is then checked
 * less often: once every `RETRY_ROUNDS` polling intervals.
 */
const MAX_FAILURES = 5
const RETRY_ROUNDS = 20

export class ShareHealthMonitor {
  readonly #deps: ShareHealthMonitorDeps
  /** The last result for each node, by connection ID and then by node ID. */
  #records = new Map<string, Map<string, NodeRecord>>()
  #round = 0

  constructor(deps: ShareHealthMonitorDeps) {
    this.#deps = deps
  }

  /** Checks the shares until `signal` aborts. Checks never overlap, because the interval starts after each check. */
  async run(signal: AbortSignal, intervalMs = CHECK_INTERVAL_MS): Promise<void> {
    for (;;) {
      await pause(intervalMs, signal)
      if (signal.aborted) return
      await this.checkRound(signal).catch((error: unknown) => {
        if (!signal.aborted) this.#deps.log('error', 'Shares could not be checked', { error: String(error) })
      })
    }
  }

  async checkRound(signal: AbortSignal): Promise<void> {
    const { clusters, check, publish } = this.#deps
    const round = (this.#round += 1)
    const previous = this.#records
    this.#records = new Map()
    const dueNodes = [...clusters()].flatMap(([connectionId, state]) => {
      const isReady = (nodeId: string): boolean => state.nodes.get(nodeId)?.state === 'ready'
      const records = new Map([...(previous.get(connectionId) ?? [])].filter(([nodeId]) => isReady(nodeId)))
      this.#records.set(connectionId, records)
      const tasksByNode = tasksWithVolumes(state)
      return [...new Set([...tasksByNode.keys(), ...records.keys()])]
        .map((nodeId) => ({ connectionId, nodeId, records, tasks: tasksByNode.get(nodeId) ?? '' }))
        .filter(({ nodeId, tasks }) => isReady(nodeId) && isDue(records.get(nodeId), tasks, round))
    })
    const lastRound = ({ records, nodeId }: (typeof dueNodes)[number]): number =>
      records.get(nodeId)?.round ?? 0
    const nodesToCheck = dueNodes.sort((a, b) => lastRound(a) - lastRound(b)).slice(0, MAX_NODES_PER_ROUND)
    const slots = new Semaphore(CONCURRENT_CHECKS)
    await Promise.all(
      nodesToCheck.map(async ({ connectionId, nodeId, records, tasks }) => {
        const release = await slots.acquire(signal)
        try {
          const deadline = AbortSignal.any([signal, AbortSignal.timeout(SHARE_CHECK_TIMEOUT_MS)])
          records.set(nodeId, {
            tasks,
            round,
            shares: await check(connectionId, nodeId, deadline),
            failures: 0,
          })
        } catch {
          // Failing to reach a node does not mean that its shares are broken, so keep the last result for a while.
          // The connection failure is reported elsewhere.
          const { shares = [], failures = 0 } = records.get(nodeId) ?? {}
          const retainedShares = failures + 1 < MAX_FAILURES ? shares : []
          records.set(nodeId, { tasks, round, shares: retainedShares, failures: failures + 1 })
        } finally {
          release()
        }
      }),
    )
    if (signal.aborted) return
    for (const [connectionId, records] of this.#records)
      publish(
        connectionId,
        [...records].flatMap(([nodeId, { shares }]) => shares.map((share) => ({ ...share, nodeId }))),
      )
  }
}

function isDue(record: NodeRecord | undefined, tasks: string, round: number): boolean {
  if (record === undefined) return true
  if (record.failures >= MAX_FAILURES) return round - record.round >= RETRY_ROUNDS
  return record.failures > 0 || record.shares.length > 0 || (tasks !== '' && tasks !== record.tasks)
}

/**
 * Returns the IDs of tasks that mount a named volume, by node ID. Any named volume counts, because a service spec
 * does not show whether an external volume is a network share.
 */
function tasksWithVolumes({ services, tasks }: ClusterState): ReadonlyMap<string, string> {
  const serviceIds = new Set<string>()
  for (const { id, data } of services.values()) if (volumeNames(data).length > 0) serviceIds.add(id)
  if (serviceIds.size === 0) return new Map()
  const byNode = new Map<string, string[]>()
  for (const { id, serviceId, nodeId, phase } of tasks.values()) {
    if (nodeId === null || phase !== 'running' || !serviceIds.has(serviceId)) continue
    const ids = byNode.get(nodeId) ?? []
    byNode.set(nodeId, ids)
    ids.push(id)
  }
  return new Map([...byNode].map(([nodeId, ids]) => [nodeId, ids.sort().join(' ')]))
}
