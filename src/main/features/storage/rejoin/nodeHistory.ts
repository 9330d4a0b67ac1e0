// Remembers each node's identity and labels, because Docker deletes them with the node's entry.
import { z } from 'zod'
import { getNodeAddress } from '#shared/model/swarm/node.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import {
  currentNodeId,
  listLocalSources,
  type DataFacts,
  type FormerNode,
} from '#core/state/health/dataFacts.ts'
import { isUpdateLabel } from '../../nodes/index.ts'

export const nodeRecord = z.object({
  id: z.string(),
  hostname: z.string(),
  address: z.string(),
  createdAt: z.string(),
  labels: z.record(z.string(), z.string()),
  /** The labels that the node's successor has had. If the user removes one, it is not offered again. */
  copiedLabels: z.array(z.string()).optional(),
  /** From `readInstallation`. */
  installationIds: z.array(z.string()).optional(),
  /** The creation time of the newest node with the same hostname that was ready alongside this one. */
  peerCreatedAt: z.string().optional(),
  /** The result of `isSameServer` for the later node `node`. */
  verdict: z.object({ node: z.string(), isSame: z.boolean() }).optional(),
})
export type NodeRecord = z.infer<typeof nodeRecord>

type Swarm = Pick<ClusterState, 'nodes' | 'services' | 'dataFacts'>

const MAX_REMOVED_NODES = 100
/** An old entry stays ready until it has missed three heartbeats. */
const MAX_OVERLAP_MS = 5 * 60_000

export const isGone = ({ id }: NodeRecord, { nodes }: Swarm): boolean =>
  (nodes.get(id)?.state ?? 'down') === 'down'

/** The later nodes that could be the same server, oldest first. */
export const findCandidates = (old: NodeRecord, records: readonly NodeRecord[]): NodeRecord[] =>
  records
    .filter(
      ({ hostname, createdAt }) =>
        hostname === old.hostname && createdAt > (old.peerCreatedAt ?? old.createdAt),
    )
    .sort((a, b) => a.createdAt.localeCompare(b.createdAt))

/** Follows a server through its rejoins. */
const findLatest = (record: NodeRecord, records: readonly NodeRecord[]): NodeRecord => {
  const next = record.verdict?.isSame === true && records.find(({ id }) => id === record.verdict?.node)
  return next ? findLatest(next, records) : record
}

/** @param now the time on the manager's clock */
export function updateHistory(previous: readonly NodeRecord[], state: Swarm, now: number): NodeRecord[] {
  const byId = new Map(previous.map((each) => [each.id, each]))
  const byHostname = Map.groupBy(state.nodes.values(), ({ hostname }) => hostname)
  const listed = [...state.nodes.values()].map((node): NodeRecord => {
    const { id, hostname, createdAt } = node
    const labels = Object.fromEntries(Object.entries(node.labels).filter(([key]) => !isUpdateLabel(key)))
    const record = { ...byId.get(id), id, hostname, createdAt, labels, address: getNodeAddress(node) }
    if (node.state !== 'ready') return record
    const peerCreatedAt = (byHostname.get(hostname) ?? [])
      .map((each) => each.createdAt)
      .filter((each) => each > createdAt && now - Date.parse(each) > MAX_OVERLAP_MS)
      .sort()
      .at(-1)
    return { ...record, peerCreatedAt, verdict: undefined }
  })
  const records = [
    ...listed,
    ...previous.filter(({ id }) => !state.nodes.has(id)).slice(0, MAX_REMOVED_NODES),
  ]
  return records.map((record) => {
    const latest = findLatest(record, records)
    if (latest === record) return record
    const isCopied = (key: string) => Object.hasOwn(latest.labels, key) || record.copiedLabels?.includes(key)
    return { ...record, copiedLabels: Object.keys(record.labels).filter(isCopied) }
  })
}

/** The volumes and host paths that services have written to, by node ID. */
export function groupDataByNode({ services, dataFacts }: Swarm) {
  const all = [...services.values()].flatMap(({ name, data }) =>
    (dataFacts?.histories?.get(name)?.replicas ?? [])
      .flatMap(({ copies }) => copies)
      .flatMap(({ node, sources }) =>
        listLocalSources(data)
          .filter(({ source }) => sources.includes(source) && !source.includes('{{'))
          .map((each) => ({ ...each, node })),
      ),
  )
  return Map.groupBy(all, ({ node }) => currentNodeId(node, dataFacts))
}

export function toDataFacts(
  records: readonly NodeRecord[],
  state: Swarm,
): Pick<DataFacts, 'rejoined' | 'formerNodes'> {
  const rejoined = new Map<string, string>()
  const formerNodes = records
    .filter((record) => isGone(record, state))
    .sort((a, b) => b.createdAt.localeCompare(a.createdAt))
    .map((record): FormerNode => {
      const { id, hostname, labels, copiedLabels } = record
      const latest = findLatest(record, records)
      if (latest !== record) rejoined.set(id, latest.id)
      // A listed node at another address may be another server that is only down.
      const replacement = (isGone(latest, state) ? findCandidates(latest, records) : []).findLast(
        (each) =>
          state.nodes.has(each.id) && (each.address === latest.address || !state.nodes.has(latest.id)),
      )
      return {
        id,
        hostname,
        labels,
        copiedLabels,
        ...(latest !== record && { successor: latest.id, hasData: true }),
        ...(replacement && {
          successor: replacement.id,
          hasData: latest.verdict?.node === replacement.id ? false : undefined,
        }),
      }
    })
  return { rejoined, formerNodes }
}
