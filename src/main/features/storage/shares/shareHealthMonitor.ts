// Checks mounted network shares in the background, so that a hung or full share is reported even if no
// Swarmdeck page is open. Also reads the file system of each host path that a task mounts.
// The checks use each node's shell, because Docker's volume list blocks while a share hangs. The results are not
// stored, so each process runs its own checks.
import { memoize } from '#shared/util/memoize.ts'
import type { MountedShare } from '#shared/model/data/networkShare.ts'
import { volumeNames } from '#shared/model/swarm/service.ts'
import type { HostPathInfo } from '#shared/storage/classifyMount.ts'
import { pause } from '#shared/util/pause.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { Log } from '#core/deps.ts'
import { Semaphore } from '#core/jobs/semaphore.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import type { DataFacts } from '#core/state/health/dataFacts.ts'
import { SHARE_CHECK_TIMEOUT_MS, type NodeShare } from '#core/state/health/shareMounts.ts'
import { listHostPaths, missingMountFindings, needsHostPaths } from '#core/state/health/missingMounts.ts'
import { suggestsShare } from '#shared/storage/classifyMount.ts'

type HostPaths = ReadonlyMap<string, HostPathInfo>

export interface ShareHealthMonitorDeps {
  /** The open clusters by connection ID, excluding demo clusters. */
  readonly clusters: () => ReadonlyMap<string, ClusterState>
  readonly check: (connectionId: string, nodeId: string, signal: AbortSignal) => Promise<NodeShare[]>
  readonly inspect: (
    connectionId: string,
    nodeId: string,
    paths: readonly string[],
    signal: AbortSignal,
  ) => Promise<HostPaths>
  readonly publish: (
    connectionId: string,
    shares: readonly MountedShare[],
    hostPaths: DataFacts['hostPaths'],
    hasAllShares: boolean,
  ) => void
  readonly log: Log
}

interface NodeRecord {
  /**
   * The IDs of the tasks that mounted data on this node at the last check, and their host paths. A node without
   * network shares or host paths is checked again only when these change.
   */
  readonly tasks: string
  readonly shares: readonly NodeShare[]
  readonly round: number
  /** The round in which the host paths were last inspected. */
  readonly pathsRound?: number | undefined
  readonly failures: number
  /** Whether the last successful check found a share. */
  readonly hadShares: boolean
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
  /** By connection ID. */
  #hostPaths = new Map<string, DataFacts['hostPaths']>()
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
    const { clusters, check, inspect, publish } = this.#deps
    const round = (this.#round += 1)
    const previous = this.#records
    this.#records = new Map()
    const previousPaths = this.#hostPaths
    this.#hostPaths = new Map()
    const states = clusters()
    const dueNodes = [...states].flatMap(([connectionId, state]) => {
      const isReady = (nodeId: string): boolean => state.nodes.get(nodeId)?.state === 'ready'
      const records = new Map([...(previous.get(connectionId) ?? [])].filter(([nodeId]) => isReady(nodeId)))
      this.#records.set(connectionId, records)
      const { byNode, allPaths } = findTasksWithData(state.services, state.tasks)
      const known = retainHostPaths(previousPaths.get(connectionId), state, allPaths)
      this.#hostPaths.set(connectionId, known)
      const withMissingMount = new Set(missingMountFindings(state).map(({ link }) => link?.id))
      // The connected manager shows whether the paths of an inaccessible node are on a share.
      const managerId = state.info?.nodeId ?? ''
      const unread = [...byNode].flatMap(([id, { paths }]) => (records.get(id)?.failures ? [...paths] : []))
      return [...new Set([...byNode.keys(), ...records.keys(), ...(unread.length > 0 ? [managerId] : [])])]
        .map((nodeId) => {
          const { ids = [], paths: own = new Set<string>() } = byNode.get(nodeId) ?? {}
          const paths = new Set([...own, ...(nodeId === managerId ? unread : [])])
          return {
            connectionId,
            nodeId,
            records,
            known,
            tasks: [...ids, ...paths].sort().join(' '),
            paths: [...paths],
            own,
            // A mount can come and go while the tasks stay the same.
            isMountDue:
              withMissingMount.has(nodeId) ||
              (paths.size > 0 && round - (records.get(nodeId)?.pathsRound ?? round) >= RETRY_ROUNDS),
          }
        })
        .filter(
          ({ nodeId, tasks, isMountDue }) =>
            isReady(nodeId) && isDue(records.get(nodeId), tasks, round, isMountDue),
        )
    })
    const lastRound = ({ records, nodeId }: (typeof dueNodes)[number]): number =>
      records.get(nodeId)?.round ?? 0
    const nodesToCheck = dueNodes.sort((a, b) => lastRound(a) - lastRound(b)).slice(0, MAX_NODES_PER_ROUND)
    const slots = new Semaphore(CONCURRENT_CHECKS)
    await Promise.all(
      nodesToCheck.map(async ({ connectionId, nodeId, records, known, tasks, paths, own, isMountDue }) => {
        const release = await slots.acquire(signal)
        try {
          const deadline = withTimeout(signal, SHARE_CHECK_TIMEOUT_MS)
          const shares = await check(connectionId, nodeId, deadline)
          const last = records.get(nodeId)
          const pathsRound =
            isMountDue || last?.tasks !== tasks || last.failures > 0 ? round : last.pathsRound
          if (paths.length > 0 && pathsRound === round) {
            const found = [...(await inspect(connectionId, nodeId, paths, signal))]
            const readable = found.filter(([, { fileSystem }]) => fileSystem !== null)
            const reports = new Map([...(known.get(nodeId) ?? []), ...readable])
            for (const [path, info] of readable)
              if (!own.has(path) && !suggestsShare(info)) reports.delete(path)
            known.set(nodeId, reports)
          }
          records.set(nodeId, { tasks, round, pathsRound, shares, failures: 0, hadShares: shares.length > 0 })
        } catch {
          // Failing to reach a node does not mean that its shares are broken, so keep the last result for a while.
          // The connection failure is reported elsewhere.
          const { shares = [], failures = 0, hadShares = false } = records.get(nodeId) ?? {}
          const retainedShares = failures + 1 < MAX_FAILURES ? shares : []
          records.set(nodeId, { tasks, round, shares: retainedShares, failures: failures + 1, hadShares })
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
        this.#hostPaths.get(connectionId) ?? new Map(),
        states.get(connectionId)?.synced === true &&
          dueNodes.every((each) => each.connectionId !== connectionId || records.has(each.nodeId)) &&
          [...records.values()].every(isConclusive),
      )
  }
}

/** A node that never responds has no SSH access, so there is no result to wait for. */
const isConclusive = ({ failures, hadShares }: NodeRecord): boolean =>
  failures === 0 || (failures >= MAX_FAILURES && !hadShares)

function isDue(record: NodeRecord | undefined, tasks: string, round: number, isMountDue: boolean): boolean {
  if (record === undefined) return true
  if (record.failures >= MAX_FAILURES) return round - record.round >= RETRY_ROUNDS
  return (
    isMountDue || record.failures > 0 || record.shares.length > 0 || (tasks !== '' && tasks !== record.tasks)
  )
}

/** A node's results stay while it is down, because health then needs them most. */
const retainHostPaths = (
  previous: DataFacts['hostPaths'] | undefined,
  { dataFacts, nodes }: ClusterState,
  used: ReadonlySet<string>,
) =>
  new Map<string, HostPaths>(
    [...(previous ?? dataFacts?.hostPaths ?? [])]
      .filter(([nodeId]) => nodes.has(nodeId))
      .map(([nodeId, paths]) => [nodeId, new Map([...paths].filter(([path]) => used.has(path)))]),
  )

/**
 * Returns the tasks that mount a named volume or a host path, by node ID. Any named volume counts,
 * because a service spec does not show whether an external volume is a network share.
 */
const findTasksWithData = memoize((services: ClusterState['services'], tasks: ClusterState['tasks']) => {
  const pathsByService = new Map<string, string[]>()
  for (const service of services.values()) {
    const data = service.declaredData ?? service.data
    const paths = listHostPaths(service)
    if (volumeNames(data).length > 0 || paths.length > 0) pathsByService.set(service.id, paths)
  }
  const byNode = new Map<string, { ids: string[]; paths: Set<string> }>()
  for (const task of pathsByService.size === 0 ? [] : tasks.values()) {
    const { id, serviceId, nodeId, phase } = task
    const service = services.get(serviceId)
    const paths = pathsByService.get(serviceId)
    if (nodeId === null || paths === undefined || service === undefined || !needsHostPaths(task, service))
      continue
    const node = byNode.get(nodeId) ?? { ids: [], paths: new Set() }
    byNode.set(nodeId, node)
    if (phase === 'running') node.ids.push(id)
    for (const path of paths) node.paths.add(path)
  }
  return { byNode, allPaths: new Set([...pathsByService.values()].flat()) }
})
