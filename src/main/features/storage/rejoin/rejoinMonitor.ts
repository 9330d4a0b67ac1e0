// Checks each node that has the hostname of a down or removed node, and adds the results to the cluster state.
import type { DatabaseSync } from 'node:sqlite'
import { z } from 'zod'
import { isLive } from '#shared/model/connection.ts'
import { stableStringify } from '#shared/util/json.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { Log } from '#core/deps.ts'
import type { Host } from '#core/hosts/host.ts'
import type { NodeConnections } from '#core/nodeConnections/nodeConnections.ts'
import type { Clusters } from '#core/state/clusters.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { readManagerTime } from '#core/state/read/readManagerClock.ts'
import { storedDocument } from '#core/store/database.ts'
import {
  findCandidates,
  groupDataByNode,
  isGone,
  nodeRecord,
  toDataFacts,
  updateHistory,
  type NodeRecord,
} from './nodeHistory.ts'
import { isSameServer, readInstallation } from './serverIdentity.ts'

interface RejoinMonitorDeps {
  readonly clusters: Pick<Clusters, 'all' | 'snapshot' | 'engine' | 'setDataFacts' | 'onChange'>
  readonly nodeConnections: Pick<NodeConnections, 'host'>
  readonly database: DatabaseSync
  readonly signal: AbortSignal
  readonly log: Log
}

const CHECK_TIMEOUT_MS = 25_000
const MAX_READS_PER_ROUND = 5
/** A node may have no SSH access at all. */
const READ_RETRY_MS = 10 * 60_000

export function createRejoinMonitor({ clusters, nodeConnections, database, signal, log }: RejoinMonitorDeps) {
  const document = storedDocument(database, 'node history', z.record(z.string(), z.array(nodeRecord)))
  const seenNodes = new WeakSet<ClusterState['nodes']>()
  const checking = new Set<string>()
  const readAt = new Map<string, number>()
  const logFailure = (error: unknown): void =>
    log('warn', 'The node history could not be updated', { error: String(error) })

  /** Rereads the document, because another process may use the same data folder. */
  const update = (connectionId: string, change?: Partial<NodeRecord>) => {
    const state = clusters.snapshot(connectionId)
    const swarmId = state?.info?.swarmId
    if (!isLive(state) || !swarmId || signal.aborted) return null
    const stored = document.read() ?? {}
    const previous = (stored[swarmId] ?? []).map((each) =>
      each.id === change?.id ? { ...each, ...change } : each,
    )
    const records = updateHistory(previous, state, Date.now() + (state.info?.clockAhead ?? 0) * 1000)
    clusters.setDataFacts(connectionId, toDataFacts(records, state))
    if (stableStringify(records) !== stableStringify(stored[swarmId] ?? [])) {
      const others = Object.entries(stored).filter(([id]) =>
        clusters.all().some((each) => each.swarmId === id),
      )
      document.write({ ...Object.fromEntries(others), [swarmId]: records })
    }
    return { state, records }
  }

  const check = async (connectionId: string, node: NodeRecord, olds: readonly NodeRecord[]) => {
    if (checking.has(node.id)) return
    checking.add(node.id)
    readAt.set(node.id, Date.now())
    const deadline = withTimeout(signal, CHECK_TIMEOUT_MS)
    try {
      const host = await nodeConnections.host(connectionId, node.id, deadline)
      const installation = await readInstallation(host, node.id, deadline)
      if (installation === null) return
      const updated = update(connectionId, { id: node.id, installationIds: installation.ids })
      readAt.delete(node.id)
      if (updated === null) return
      const { state, records } = updated
      for (const old of olds) {
        const managerClockAheadMs =
          (await readManagerTime(await clusters.engine(connectionId, deadline), deadline)) - Date.now()
        const { address } = node
        const { createdAt: joinedAt } =
          findCandidates(old, records).find((each) => each.address === address) ?? node
        const data = groupDataByNode(state).get(old.id) ?? []
        const isSame = await isSameServer(
          { ...old, data },
          { host, address, installation, joinedAt, managerClockAheadMs },
          deadline,
        )
        if (isSame !== null) update(connectionId, { id: old.id, verdict: { node: node.id, isSame } })
      }
    } catch {
      // The node stays unverified until a later round. Its connection reports the error.
    } finally {
      checking.delete(node.id)
    }
  }

  /** @param maxReads how many other nodes to identify, in case they rejoin later */
  const refresh = async (connectionId: string, maxReads: number): Promise<void> => {
    const updated = update(connectionId)
    if (updated === null) return
    const { state, records } = updated
    const isReady = ({ id }: NodeRecord): boolean => state.nodes.get(id)?.state === 'ready'
    const withData = groupDataByNode(state)
    const matters = ({ id, labels }: NodeRecord): boolean =>
      withData.has(id) || Object.keys(labels).length > 0
    const due = Map.groupBy(
      records
        .filter((old) => isGone(old, state) && old.verdict?.isSame !== true)
        .filter((old) => matters(old) || state.nodes.has(old.id) || old.installationIds !== undefined),
      (old) => {
        const ready = findCandidates(old, records).filter(isReady)
        const node = ready.findLast(({ address }) => address === old.address) ?? ready.at(-1)
        return node?.id === old.verdict?.node ? undefined : node
      },
    )
    const unread = records
      .filter((each) => isReady(each) && each.installationIds === undefined)
      .filter(matters)
      .filter(({ id }) => Date.now() - (readAt.get(id) ?? 0) > READ_RETRY_MS)
    const nodes = [...due.keys(), ...unread.slice(0, maxReads)].filter((node) => node !== undefined)
    await Promise.all(nodes.map((node) => check(connectionId, node, due.get(node) ?? [])))
  }

  const stop = clusters.onChange(() => {
    for (const { id, demo } of clusters.all()) {
      const state = demo ? null : clusters.snapshot(id)
      if (!isLive(state) || seenNodes.has(state.nodes)) continue
      seenNodes.add(state.nodes)
      // Publishing calls this listener again, which must not interrupt an update.
      queueMicrotask(() => void refresh(id, 0).catch(logFailure))
    }
  })
  return {
    stop,
    /** For a server that was reached at another address than its node's. */
    identify: async (connectionId: string, nodeId: string, host: Host, deadline: AbortSignal) => {
      const record = update(connectionId)?.records.find(({ id }) => id === nodeId)
      if (record === undefined || record.installationIds !== undefined) return
      const installation = await readInstallation(host, nodeId, deadline).catch(logFailure)
      if (installation) update(connectionId, { id: nodeId, installationIds: installation.ids })
    },
    checkRound: (connectionId: string) => refresh(connectionId, MAX_READS_PER_ROUND).catch(logFailure),
  }
}
