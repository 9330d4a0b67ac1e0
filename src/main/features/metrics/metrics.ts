// Live and historical metrics for all clusters. Each cluster's collector is created on first use.
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import { isLive } from '#shared/model/connection.ts'
import type { MetricsHistory, MetricsRange, MetricsSubject } from '#shared/model/metrics.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Activity } from '../activity/index.ts'
import type { Engine } from '#core/docker/engine.ts'
import { numberOrZero } from '#core/docker/fieldSchemas.ts'
import type { Host } from '#core/hosts/host.ts'
import type { NodeConnections } from '#core/nodeConnections/nodeConnections.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import type { Clusters } from '#core/state/clusters.ts'
import { inspectService } from '#core/state/read/services.ts'
import type { MonitorResult } from '#core/state/health/resourcePressure.ts'
import type { AuditLog } from '#core/store/auditLog.ts'
import { ClusterCollector, type MetricsSnapshot } from './clusterCollector.ts'
import { readNodeDiskUsage } from '#core/nodeConnections/readNodeDiskUsage.ts'
import { readDemoHistory } from './demoReader.ts'
import { buildCharts, type Charts } from './history/buildCharts.ts'
import { ranges, type HistoryRange } from './history/resolutions.ts'
import type { History } from './history/historyClient.ts'
import type { Subject } from './history/series.ts'
import { toSamples } from './history/toSamples.ts'
import { DiskAnalyzer } from './diskAnalyzer.ts'
import { withNodeEvents } from './followNodeEvents.ts'
import { fullestDisk, type FullestDisk } from './fullestDisk.ts'
import { findUnlimitedLog } from './findUnlimitedLog.ts'
import { HostMonitor } from './hostMonitor.ts'
import { buildMarkers } from './chartMarkers.ts'
import { openReader } from './nodeMetricsReader.ts'
import { OOM_REPORT_MS, PressureMonitor } from './pressureMonitor.ts'
import { abortAfter, withTimeout } from '#shared/util/withTimeout.ts'

export interface MetricsDeps {
  /** Connects if needed. */
  readonly engine: (connectionId: string, signal: AbortSignal) => Promise<Engine>
  /**
   * Waits for the cluster state.
   * @throws AppError if it cannot be read
   */
  readonly waitForState: (connectionId: string, signal: AbortSignal) => Promise<ClusterState>
  /**
   * Returns the last known cluster state, even if the swarm has no leader. Returns null while the cluster is
   * disconnected or its tasks are still loading. Never opens a connection.
   */
  readonly currentState: (connectionId: string) => ClusterState | null
  /** Also returns the state of a cluster that has become unreachable. */
  readonly lastState: (connectionId: string) => ClusterState | null
  readonly nodeConnections: Pick<NodeConnections, 'host'>
  /** Returns the bytes that a prune with the default options would free on the node. */
  readonly measurePrune: (connectionId: string, nodeId: string, signal: AbortSignal) => Promise<number>
  readonly audit: Pick<AuditLog, 'list'>
  readonly activity: Pick<Activity, 'list' | 'exitsSince'>
  readonly history: History
  readonly followNode: Clusters['followNode']
  /** Receives the health problems found after each reading. */
  readonly setPressures: (connectionId: string, pressures: readonly MonitorResult[]) => void
}

/** Must stay below the default Prometheus scrape timeout of 10 s. */
const READ_TIMEOUT_MS = 6_000
/** Metrics count as fresh for this many poll intervals. */
const MAX_AGE_POLLS = 2
/**
 * If two consecutive samples are further apart than this, the history shows a gap. For a cluster that is
 * polled slowly, the limit grows to 1.5 poll intervals.
 */
const MAX_SAMPLE_SPAN_MS = 90_000
/**
 * How much time a sample covers if it has no recent predecessor: the first sample, or the first after a gap.
 */
const FIRST_SAMPLE_SPAN_MS = 5_000
/** The maximum page size of the audit log and the event list. */
const MAX_ENTRIES = 1000

export class Metrics {
  readonly #deps: MetricsDeps
  readonly #collectors = new Map<string, ClusterCollector>()
  readonly #demoLoads = new Map<string, Promise<void>>()
  /** Callbacks that report an out-of-memory kill as a health problem of the cluster, by connection ID. */
  readonly #oomHandlers = new Map<string, (serviceId: string, at: number, memoryLimit?: number) => void>()
  readonly #hostMonitors = new Map<string, HostMonitor>()
  readonly #fullestDisks = new Map<string, FullestDisk>()
  readonly #viewedAt = new Map<string, number>()
  #monitored: ReadonlySet<string> = new Set()

  constructor(deps: MetricsDeps) {
    this.#deps = deps
  }

  watch(connectionId: string, signal: AbortSignal): AsyncGenerator<MetricsSnapshot, void, undefined> {
    this.#viewedAt.set(connectionId, performance.now())
    return this.#getCollector(connectionId).watch(signal)
  }

  /** Returns fresh metrics for all nodes. If some nodes are slow, returns partial metrics after a few seconds. */
  async now(connectionId: string, signal: AbortSignal): Promise<MetricsSnapshot> {
    await this.#deps.waitForState(connectionId, signal)
    const requested = Date.now()
    let latest: MetricsSnapshot | null = null
    for await (const metrics of this.watch(connectionId, withTimeout(signal, READ_TIMEOUT_MS))) {
      latest = metrics
      const { nodes, missing, paceMs } = metrics
      const since = new Date(requested - MAX_AGE_POLLS * paceMs).toISOString()
      const reported = new Set([
        ...nodes
          .filter(({ at, cpuPercent }) => at > since && cpuPercent !== null)
          .map(({ nodeId }) => nodeId),
        ...missing.map(({ nodeId }) => nodeId),
      ])
      if (reported.size >= (this.#deps.currentState(connectionId)?.nodes.size ?? 0)) return metrics
    }
    if (latest !== null && !signal.aborted) return latest
    throw new AppError('timeout', `No node reported metrics within ${READ_TIMEOUT_MS / 1000} s.`)
  }

  /** Like `latest`, but waits briefly if a node has not been measured yet. */
  async latestOfNodes(connectionId: string, signal: AbortSignal): Promise<MetricsSnapshot['nodes']> {
    let latest = this.latest(connectionId)
    const isComplete = (): boolean =>
      latest !== null &&
      latest.nodes.length + latest.missing.length >= (this.#deps.currentState(connectionId)?.nodes.size ?? 0)
    if (!isComplete())
      for await (latest of this.watch(connectionId, withTimeout(signal, READ_TIMEOUT_MS)))
        if (isComplete()) break
    return latest?.nodes ?? []
  }

  /** Sorts the most recently viewed cluster first. */
  readonly byLastViewed = (one: string, other: string): number =>
    (this.#viewedAt.get(other) ?? 0) - (this.#viewedAt.get(one) ?? 0)

  /** Null if the cluster's metrics are not being collected. */
  latest(connectionId: string): MetricsSnapshot | null {
    return this.#collectors.get(connectionId)?.latest ?? null
  }

  /**
   * Returns the cluster's fullest disk. If metrics are no longer being collected, returns the last known
   * result. Returns null if no disk was ever measured.
   */
  fullestDisk(connectionId: string): FullestDisk | null {
    const metrics = this.latest(connectionId)
    const state = metrics === null ? null : this.#deps.currentState(connectionId)
    const disk = metrics === null || state === null ? null : fullestDisk(metrics, state)
    if (disk !== null) this.#fullestDisks.set(connectionId, disk)
    return this.#fullestDisks.get(connectionId) ?? null
  }

  /**
   * Records that the kernel killed a task at its memory limit.
   * @param at epoch milliseconds
   */
  recordOomKill(connectionId: string, serviceId: string, at: number, memoryLimit?: number): void {
    this.#getCollector(connectionId)
    this.#oomHandlers.get(connectionId)?.(serviceId, at, memoryLimit)
  }

  /**
   * Sets which clusters are polled once a minute in the background.
   * @param monitored also includes the clusters that wait for their turn
   */
  record(connectionIds: ReadonlySet<string>, monitored = connectionIds): void {
    this.#monitored = monitored
    for (const id of connectionIds) this.#getCollector(id).record(true)
    for (const [id, collector] of this.#collectors) if (!connectionIds.has(id)) collector.record(false)
  }

  /** Finds out why a node is down now, because its alert can be sent before the next reading. */
  probeNode(connectionId: string, node: SwarmNode): void {
    this.#getCollector(connectionId)
    this.#hostMonitors.get(connectionId)?.startIfDue(node, Date.now())
  }

  /** Call after a connection is removed. */
  forget(connectionId: string): void {
    this.#collectors.get(connectionId)?.close()
    this.#collectors.delete(connectionId)
    this.#oomHandlers.delete(connectionId)
    this.#hostMonitors.delete(connectionId)
    this.#viewedAt.delete(connectionId)
    this.#fullestDisks.delete(connectionId)
    this.#demoLoads.delete(connectionId)
    this.#deps.history.forget(connectionId)
  }

  /** @throws AppError `engine.notFound` for an unknown node or service */
  async history(
    connectionId: string,
    requested: MetricsSubject,
    range: MetricsRange,
    signal: AbortSignal,
  ): Promise<MetricsHistory> {
    if (range === '1y' && requested.kind !== 'node')
      throw new AppError('input.invalid', 'Only nodes have a year of metrics. Choose 30d or less.', {
        field: 'range',
      })
    const state = await this.#readHistoryState(connectionId, requested, signal)
    const { subject, names, service, cores } = resolveSubject(state, requested)
    const { audit, activity } = this.#deps
    const [{ byNode, ...chart }, bounds] = await Promise.all([
      this.#readCharts(connectionId, state, { subject, cores }, range, signal),
      service === null || !isLive(state) ? noBounds : this.#readResourceBounds(connectionId, service, signal),
    ])
    const since = Date.now() - ranges[range].ms
    const marks = buildMarkers({
      kind: requested.kind,
      names,
      serviceNames: [...state.services.values()].flatMap(({ name, stack }) =>
        stack === requested.id ? name : [],
      ),
      audit: audit.list({ connectionId, limit: MAX_ENTRIES }),
      events: activity.list(connectionId, {
        // Do not filter by name for a stack, because its events are recorded under the names of its services.
        name: requested.kind === 'stack' ? undefined : names[0],
        since,
        limit: MAX_ENTRIES,
      }),
      since,
    })
    const exits =
      service === null ? { before: 0, list: [] } : activity.exitsSince(connectionId, service.id, since)
    const withHostnames = (lines: typeof byNode.cpu) =>
      lines.map((line) => ({
        ...line,
        name: state.nodes.get(line.name)?.hostname ?? line.name.slice(0, 12),
      }))
    return {
      ...chart,
      byNode: { cpu: withHostnames(byNode.cpu), memory: withHostnames(byNode.memory) },
      bounds,
      marks,
      exits,
    }
  }

  /** The history is local, so the last snapshot is enough while the cluster is unreachable. */
  async #readHistoryState(
    connectionId: string,
    { kind }: MetricsSubject,
    signal: AbortSignal,
  ): Promise<ClusterState> {
    const last = this.#deps.lastState(connectionId)
    if (last?.synced === true && last.link.state !== 'connected') return last
    return this.#deps.waitForState(connectionId, signal).catch((error: unknown) => {
      const state = this.#deps.lastState(connectionId)
      // Only a snapshot can tell which node or service is meant.
      if (state === null || (!state.synced && (kind === 'node' || kind === 'service'))) throw error
      return state
    })
  }

  /** Like `history`, but without the resource limits, change markers and task exits. */
  async charts(
    connectionId: string,
    requested: MetricsSubject,
    range: HistoryRange,
    signal: AbortSignal,
  ): Promise<Charts> {
    const state = await this.#deps.waitForState(connectionId, signal)
    return this.#readCharts(connectionId, state, resolveSubject(state, requested), range, signal)
  }

  async #readCharts(
    connectionId: string,
    { nodes }: Pick<ClusterState, 'nodes'>,
    { subject, cores }: Pick<ResolvedSubject, 'subject' | 'cores'>,
    range: HistoryRange,
    signal: AbortSignal,
  ): Promise<Charts> {
    const { history, nodeConnections } = this.#deps
    const simulated = [...nodes.values()].find(
      ({ engineLabels }) => engineLabels['swarmdeck.demo'] === 'true',
    )
    if (simulated !== undefined)
      await (this.#demoLoads.get(connectionId) ??
        this.#loadDemoHistory(connectionId, await nodeConnections.host(connectionId, simulated.id, signal)))
    return buildCharts(await history.read(connectionId, subject, range), subject, cores)
  }

  /** Imports the demo engine's simulated history once. Await the result before reading the history. */
  #loadDemoHistory(connectionId: string, host: Host): Promise<void> {
    const existing = this.#demoLoads.get(connectionId)
    if (existing !== undefined) return existing
    const load = async (): Promise<void> => {
      const batches = await readDemoHistory(connectionId, host, abortAfter(READ_TIMEOUT_MS))
      for (const batch of batches) this.#deps.history.add(batch)
    }
    const loading = load()
    this.#demoLoads.set(connectionId, loading)
    loading.catch(() => this.#demoLoads.delete(connectionId))
    return loading
  }

  async close(): Promise<void> {
    for (const collector of this.#collectors.values()) collector.close()
    this.#collectors.clear()
    await this.#deps.history.close()
  }

  #getCollector(connectionId: string): ClusterCollector {
    const existing = this.#collectors.get(connectionId)
    if (existing) return existing
    const { waitForState, currentState, nodeConnections, history, followNode, setPressures } = this.#deps
    const pressures = new PressureMonitor()
    const hosts = new HostMonitor(
      (nodeId, signal) => nodeConnections.host(connectionId, nodeId, signal),
      () => publishPressures(),
    )
    this.#hostMonitors.set(connectionId, hosts)
    const disks = new DiskAnalyzer({
      read: async (nodeId, signal) => {
        const host = await nodeConnections.host(connectionId, nodeId, signal)
        const { parts } = await readNodeDiskUsage(host, signal)
        const engine = await this.#deps.engine(connectionId, signal)
        const [prunableBytes, unlimitedLog] = await Promise.all([
          this.#deps.measurePrune(connectionId, nodeId, signal).catch(() => undefined),
          findUnlimitedLog(engine, parts, signal).catch(() => undefined),
        ])
        return { parts, prunableBytes, unlimitedLog }
      },
      lastHour: async (nodeId) => {
        const { times, disk } = await this.#readCharts(
          connectionId,
          currentState(connectionId) ?? { nodes: new Map() },
          { subject: { kind: 'node', nodeId }, cores: 1 },
          '1h',
          abortAfter(READ_TIMEOUT_MS),
        )
        return { times, used: disk[0]?.values ?? [] }
      },
    })
    let latest: { readonly metrics: MetricsSnapshot; readonly state: ClusterState } | null = null
    const publishPressures = (): void => {
      // OOM kills and down nodes are explained even if metrics are not being collected.
      if (latest === null)
        return setPressures(connectionId, [
          ...pressures.update({ at: new Date().toISOString(), nodes: [], tasks: [] }),
          ...hosts.listLost(),
        ])
      const { metrics, state } = latest
      const at = Date.parse(metrics.at)
      setPressures(connectionId, [
        ...disks.explain(pressures.update(metrics), at),
        ...hosts.check([...(currentState(connectionId) ?? state).nodes.values()], at),
        ...hosts.listInspected(),
      ])
    }
    let lastSampleAt = 0
    const collector = new ClusterCollector({
      connect: (signal) => waitForState(connectionId, signal),
      clusterState: () => currentState(connectionId),
      open: async (nodeId, signal) => {
        const host = await nodeConnections.host(connectionId, nodeId, signal)
        return withNodeEvents(await openReader(host, signal), host, (engine, closed) =>
          followNode(connectionId, nodeId, engine, closed),
        )
      },
      onRound: (metrics, state) => {
        const to = Date.parse(metrics.at)
        const from =
          to - lastSampleAt > Math.max(MAX_SAMPLE_SPAN_MS, 1.5 * metrics.paceMs)
            ? to - FIRST_SAMPLE_SPAN_MS
            : lastSampleAt
        const samples = toSamples(metrics, state, new Date(lastSampleAt).toISOString())
        lastSampleAt = to
        history.add({ connectionId, from, to, samples, paceMs: metrics.paceMs })
        latest = { metrics, state }
        publishPressures()
      },
      onStop: () => {
        // The end of a turn is not a recovery, so the problems stay until the next reading.
        if (this.#monitored.has(connectionId)) return
        latest = null
        setPressures(connectionId, [])
      },
    })
    this.#oomHandlers.set(connectionId, (serviceId, at, memoryLimit) => {
      // Use the container's limit, because the service's limit may have been raised since the kill.
      pressures.recordOomKill(serviceId, at, memoryLimit)
      publishPressures()
      setTimeout(publishPressures, OOM_REPORT_MS).unref()
    })
    this.#collectors.set(connectionId, collector)
    return collector
  }

  async #readResourceBounds(
    connectionId: string,
    { id, name, needs }: Service,
    signal: AbortSignal,
  ): Promise<MetricsHistory['bounds']> {
    const engine = await this.#deps.engine(connectionId, signal)
    const read = serviceLimitsSchema.safeParse(await inspectService(engine, id, signal))
    if (!read.success)
      throw new AppError('engine.failed', `Docker returned an unexpected response for service ${name}.`, {
        cause: read.error,
      })
    const limits = read.data.Spec.TaskTemplate?.Resources?.Limits
    return {
      cpuLimit: scaleOrNull(limits?.NanoCPUs, 1e7),
      cpuReserved: scaleOrNull(needs.nanoCpus, 1e7),
      memoryLimit: scaleOrNull(limits?.MemoryBytes),
      memoryReserved: scaleOrNull(needs.memoryBytes),
    }
  }
}

const serviceLimitsSchema = z.object({
  Spec: z.object({
    TaskTemplate: z
      .object({
        Resources: z
          .object({ Limits: z.object({ NanoCPUs: numberOrZero, MemoryBytes: numberOrZero }).nullish() })
          .nullish(),
      })
      .nullish(),
  }),
})

const noBounds: MetricsHistory['bounds'] = {
  cpuLimit: null,
  cpuReserved: null,
  memoryLimit: null,
  memoryReserved: null,
}
/** Docker uses 0 for "not set". */
const scaleOrNull = (amount: number | undefined, unit = 1): number | null => (amount ? amount / unit : null)

interface ResolvedSubject {
  readonly subject: Subject
  /** The names that identify the node, service or stack in the audit log. */
  readonly names: readonly string[]
  readonly service: Service | null
  readonly cores: number
}

function resolveSubject(state: ClusterState, { kind, id }: MetricsSubject): ResolvedSubject {
  if (kind === 'cluster') return { subject: { kind }, names: [], service: null, cores: 0 }
  if (kind === 'stack') return { subject: { kind, name: id }, names: [id], service: null, cores: 0 }
  if (kind === 'node') {
    const named = [...state.nodes.values()].filter(({ hostname }) => hostname === id)
    const node = state.nodes.get(id) ?? (named.length === 1 ? named[0] : undefined)
    if (node === undefined) throw new AppError('engine.notFound', `There is no node ${id}.`)
    const cores = node.nanoCpus / 1e9
    return { subject: { kind, nodeId: node.id }, names: [node.hostname], service: null, cores }
  }
  const service = state.services.get(id) ?? state.services.values().find(({ name }) => name === id)
  if (service === undefined) throw new AppError('engine.notFound', `There is no service ${id}.`)
  const names = [service.name, ...(service.stack === null ? [] : [service.stack])]
  return { subject: { kind, name: service.name }, names, service, cores: 0 }
}
