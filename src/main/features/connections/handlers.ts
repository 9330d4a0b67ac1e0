// Manages saved connections. Every change to them is written to the audit log.
import { canSeeCluster } from '#shared/access/access.ts'
import type { Caller, Handlers } from '#shared/contract/index.ts'
import type { ConnectionSummary } from '#shared/state/cluster.ts'
import type { Connection } from '#shared/model/connection.ts'
import type { UnhealthySince } from '../alerts/index.ts'
import { withProgress } from '#core/actions/withProgress.ts'
import type { Clusters } from '#core/state/clusters.ts'
import { emptyClusterState } from '#core/state/clusterState.ts'
import { summarizeCluster as glanceAt, type LiveSummary } from '#core/state/health/clusterSummary.ts'
import { getStateForCaller } from '#core/state/scopedState.ts'
import { configuredUsers } from '#core/ssh/sshConfig.ts'
import { discoverEndpoints } from '#core/docker/connection/discoverEndpoints.ts'
import { trustHostKey } from '#core/ssh/hostKeys.ts'
import { resolveJumpHosts } from '#core/ssh/sshRoute.ts'
import { listKeyFiles } from '#core/ssh/keyFiles.ts'
import type { TransportDeps } from '#core/dockerEndpoints/transportDeps.ts'
import type { NodeConnections } from '#core/nodeConnections/nodeConnections.ts'
import type { Metrics } from '../metrics/index.ts'
import type { Operations } from '../operations/index.ts'
import type { Terminals } from '../terminals/index.ts'
import type { AuditLog } from '#core/store/auditLog.ts'
import type { Problems } from '../problems/index.ts'
import { isCounted } from '#shared/state/problem.ts'
import { addAuditEntry } from '#core/store/addAuditEntry.ts'

export interface HandlerDeps {
  readonly clusters: Clusters
  readonly operations: Operations
  readonly terminals: Pick<Terminals, 'hangUpAll'>
  readonly audit: AuditLog
  readonly transportDeps: TransportDeps
  readonly nodeConnections: Pick<NodeConnections, 'retryUntrusted'>
  readonly metrics: Pick<Metrics, 'forget' | 'fullestDisk'>
  readonly troubleSince: UnhealthySince
  readonly problems: Pick<Problems, 'list' | 'onChange'>
}

export function connectionsHandlers({
  clusters,
  operations,
  terminals,
  audit,
  transportDeps,
  nodeConnections,
  metrics,
  troubleSince,
  problems,
}: HandlerDeps): Handlers['connections'] {
  const recordAudit = (
    caller: Caller,
    what: string,
    connection: Connection | null,
    target: string,
    text: string,
  ): void => {
    addAuditEntry(audit, caller, connection, { what, target, text })
  }
  const scopedSummary = (caller: Caller, { connectionId, link, problem }: LiveSummary) => {
    const state = getStateForCaller(caller, clusters.snapshot(connectionId) ?? emptyClusterState(link))
    return { ...glanceAt(connectionId, state), link, problem, since: null, fullestDisk: null }
  }
  const summarize = (caller: Caller, live: LiveSummary): ConnectionSummary => {
    const base = caller.access?.stacks
      ? scopedSummary(caller, live)
      : { ...live, since: troubleSince(live), fullestDisk: metrics.fullestDisk(live.connectionId) }
    if (base.overall === null) return { ...base, summary: null }
    const rows = problems.list(live.connectionId, caller).filter(isCounted)
    const summary = rows[0]?.problems[0]?.text ?? null
    return {
      ...base,
      overall: rows[0]?.severity ?? 'healthy',
      problemCount: rows.length,
      summary,
      worst: base.worst?.text === summary ? base.worst : null,
    }
  }
  return {
    list: async () => clusters.all(),
    get: async ({ id }) => clusters.connection(id),
    add: async (draft, { caller }) => {
      const added = await clusters.add(draft)
      recordAudit(caller, 'connection.add', added, added.name, `added ${added.address}`)
      return added
    },
    update: async ({ id, ...patch }, { caller }) => {
      const before = clusters.connection(id)
      const after = await clusters.update(id, patch)
      recordAudit(caller, 'connection.update', after, after.name, describeChanges(before, after))
      return after
    },
    remove: async ({ id }, { caller }) => {
      const removed = clusters.connection(id)
      operations.detachAll(id)
      await terminals.hangUpAll(id)
      await clusters.remove(id, () =>
        recordAudit(caller, 'connection.remove', removed, removed.name, `removed ${removed.address}`),
      )
      metrics.forget(id)
    },
    test: (what, { signal }) => clusters.test(what, signal),
    testWithProgress: async function* (draft, { signal }) {
      const progress = withProgress((report) =>
        clusters.test(draft, signal, (step, wait) => report(wait ? step : '')),
      )
      let next = await progress.next()
      for (; !next.done; next = await progress.next())
        yield { waiting: next.value.detail || null, result: null }
      yield { waiting: null, result: next.value }
    },
    connect: async ({ id }) => clusters.connect(id),
    connectAll: (_, { caller: { access } }) =>
      clusters.connectIncludingDisconnected((id) => access === undefined || canSeeCluster(access, id)),
    disconnect: async ({ id }) => {
      await terminals.hangUpAll(id)
      await clusters.disconnect(id)
    },
    provideSecret: ({ id, secret, hop }) => clusters.provideSecret(id, secret, hop),
    answer: async ({ id, askId, answers }) => clusters.answer(id, askId, answers),
    trustHostKey: async (key, { caller }) => {
      await trustHostKey(key, transportDeps)
      recordAudit(caller, 'connection.trustHostKey', null, `${key.host}:${key.port}`, `trusted its host key`)
      clusters.retryUntrusted()
      nodeConnections.retryUntrusted()
    },
    found: () => discoverEndpoints(transportDeps, (endpoint) => clusters.savedAs(endpoint)),
    configuredUsers: ({ hosts }) => configuredUsers(hosts, transportDeps),
    jumpHosts: async ({ id }) => {
      const { endpoint } = clusters.connection(id)
      return endpoint.kind === 'ssh' ? resolveJumpHosts(endpoint, transportDeps) : []
    },
    keyFiles: () => listKeyFiles(transportDeps),
    openDemo: async (size, { caller }) => {
      const existingIds = new Set(clusters.all().map(({ id }) => id))
      const demo = await clusters.openDemo(size ?? {})
      if (!existingIds.has(demo.id))
        recordAudit(caller, 'connection.add', demo, demo.name, `added ${demo.address}`)
      return demo
    },
    watch: async function* (_, { signal, caller }) {
      for await (const all of clusters.watch(signal, (listener) => problems.onChange(listener)))
        yield all.map(({ connection, glance }) => ({ connection, glance: summarize(caller, glance) }))
    },
  }
}

function describeChanges(before: Connection, after: Connection): string {
  const changes = [
    ...(before.name === after.name ? [] : [`renamed from ${before.name}`]),
    ...(before.readOnly === after.readOnly ? [] : [after.readOnly ? 'made read-only' : 'allowed changes']),
    ...(before.address === after.address ? [] : [`moved from ${before.address} to ${after.address}`]),
  ]
  return changes.length === 0 ? 'changed its settings' : changes.join(', ')
}
