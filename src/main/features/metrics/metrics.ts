// Live and historical metrics for all clusters. Each cluster's collector is created on first use.
import { z } from 'zod'
import { AppError } from '../../../shared/errors.ts'
import type { MetricsHistory, MetricsRange, MetricsSubject } from '../../../shared/model/metrics.ts'
import type { Service } from '../../../shared/model/service.ts'
import type { Activity } from '../activity/index.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { whole } from '../../core/docker/fields.ts'
import type { Host } from '../../core/hosts/host.ts'
import type { NodeLinks } from '../../core/nodeLinks/nodeLinks.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import { inspectService } from '../../core/state/read/services.ts'
import type { Strain } from '../../core/state/health/strain.ts'
import type { AuditLog } from '../../core/store/auditLog.ts'
import { ClusterMeter, type Measured } from './clusterMeter.ts'
import { readDisk } from '../../core/nodeLinks/readDisk.ts'
import { demoPast } from './demoReader.ts'
import { chartOf, type Charts } from './history/chartOf.ts'
import { ranges, type PastRange } from './history/grains.ts'
import type { History } from './history/history.ts'
import type { Subject } from './history/lines.ts'
import { samplesOf } from './history/samplesOf.ts'
import { FullDisks } from './fullDisks.ts'
import { fullestDisk, type FullestDisk } from './fullestDisk.ts'
import { MachineWatch } from './machineWatch.ts'
import { marksOf } from './marks.ts'
import { openReader } from './reader.ts'
import { killsToldFor, StrainWatch } from './strainWatch.ts'

export interface MetricsParts {
  /** Connects if needed. */
  readonly engine: (connectionId: string, signal: AbortSignal) => Promise<Engine>
  /** Waits for the cluster state. @throws AppError if it cannot be read */
  readonly picture: (connectionId: string, signal: AbortSignal) => Promise<ClusterState>
  /** The last known state, even without a leader. Null while disconnected or loading tasks. Never connects. */
  readonly present: (connectionId: string) => ClusterState | null
  readonly nodeLinks: Pick<NodeLinks, 'hostUnlessRefused'>
  readonly audit: Pick<AuditLog, 'list'>
  readonly activity: Pick<Activity, 'list' | 'exitsSince'>
  readonly history: History
  /** Receives the health problems found after each reading. */
  readonly judge: (connectionId: string, strains: readonly Strain[]) => void
}

/** Prometheus times out after 10 s. */
const patienceMs = 6_000
/** Metrics count as fresh for this many poll intervals. */
const freshRounds = 2
/** A sample covers the time since the previous one, up to this limit. A slower poll interval raises the limit. */
const longestSpanMs = 90_000
/** For a sample without a recent predecessor. */
const firstSpanMs = 5_000
/** The maximum page size of the audit log and the event list. */
const mostEntries = 1000

export class Metrics {
  readonly #parts: MetricsParts
  readonly #meters = new Map<string, ClusterMeter>()
  readonly #pasts = new Map<string, Promise<void>>()
  /** By connection id. Each adds an OOM kill to the cluster's health. */
  readonly #noteKills = new Map<string, (serviceId: string, at: number) => void>()
  readonly #fullest = new Map<string, FullestDisk>()
  readonly #lookedAt = new Map<string, number>()

  constructor(parts: MetricsParts) {
    this.#parts = parts
  }

  watch(connectionId: string, signal: AbortSignal): AsyncGenerator<Measured, void, undefined> {
    this.#lookedAt.set(connectionId, performance.now())
    return this.#meter(connectionId).watch(signal)
  }

  /** Fresh metrics of all nodes. After a few seconds, returns without waiting for slow nodes. */
  async now(connectionId: string, signal: AbortSignal): Promise<Measured> {
    await this.#parts.picture(connectionId, signal)
    const asked = Date.now()
    const late = AbortSignal.timeout(patienceMs)
    let latest: Measured | null = null
    for await (const figures of this.watch(connectionId, AbortSignal.any([signal, late]))) {
      latest = figures
      const { nodes, missing, paceMs } = figures
      const since = new Date(asked - freshRounds * paceMs).toISOString()
      const told = new Set([
        ...nodes
          .filter(({ at, cpuPercent }) => at > since && cpuPercent !== null)
          .map(({ nodeId }) => nodeId),
        ...missing.map(({ nodeId }) => nodeId),
      ])
      if (told.size >= (this.#parts.present(connectionId)?.nodes.size ?? 0)) return figures
    }
    if (latest !== null && !signal.aborted) return latest
    throw new AppError('timeout', `No node reported metrics within ${patienceMs / 1000} s.`)
  }

  /** Sorts the most recently viewed cluster first. */
  readonly byInterest = (one: string, other: string): number =>
    (this.#lookedAt.get(other) ?? 0) - (this.#lookedAt.get(one) ?? 0)

  /** Null if the cluster's metrics are not being collected. */
  latest(connectionId: string): Measured | null {
    return this.#meters.get(connectionId)?.latest ?? null
  }

  /** The last measurement, even if collection has stopped. Null if there never was one. */
  fullestDisk(connectionId: string): FullestDisk | null {
    const figures = this.latest(connectionId)
    const picture = figures === null ? null : this.#parts.present(connectionId)
    const disk = figures === null || picture === null ? null : fullestDisk(figures, picture)
    if (disk !== null) this.#fullest.set(connectionId, disk)
    return this.#fullest.get(connectionId) ?? null
  }

  /** The kernel killed a task at its memory limit. @param at milliseconds */
  noteKill(connectionId: string, serviceId: string, at: number): void {
    this.#meter(connectionId)
    this.#noteKills.get(connectionId)?.(serviceId, at)
  }

  /** Sets which clusters are polled once a minute in the background. */
  record(connectionIds: ReadonlySet<string>): void {
    for (const id of connectionIds) this.#meter(id).record(true)
    for (const [id, meter] of this.#meters) if (!connectionIds.has(id)) meter.record(false)
  }

  /** Call after a connection is removed. */
  forget(connectionId: string): void {
    this.#meters.get(connectionId)?.close()
    this.#meters.delete(connectionId)
    this.#noteKills.delete(connectionId)
    this.#lookedAt.delete(connectionId)
    this.#fullest.delete(connectionId)
    this.#pasts.delete(connectionId)
    this.#parts.history.forget(connectionId)
  }

  /** @throws AppError `engine.notFound` for an unknown node or service */
  async history(
    connectionId: string,
    asked: MetricsSubject,
    range: MetricsRange,
    signal: AbortSignal,
  ): Promise<MetricsHistory> {
    const picture = await this.#parts.picture(connectionId, signal)
    const { subject, names, service, cores } = subjectIn(picture, asked)
    const { audit, activity } = this.#parts
    const [{ byNode, ...chart }, bounds] = await Promise.all([
      this.#past(connectionId, picture, { subject, cores }, range, signal),
      service === null ? noBounds : this.#bounds(connectionId, service, signal),
    ])
    const since = Date.now() - ranges[range].ms
    const marks = marksOf({
      kind: asked.kind,
      names,
      audit: audit.list({ connectionId, limit: mostEntries }),
      events: activity.list(connectionId, {
        // A stack's events carry the names of its services.
        name: asked.kind === 'stack' ? undefined : names[0],
        since,
        limit: mostEntries,
      }),
      since,
    })
    const exits =
      service === null ? { before: 0, list: [] } : activity.exitsSince(connectionId, service.id, since)
    const named = (lines: typeof byNode.cpu) =>
      lines.map((line) => ({
        ...line,
        name: picture.nodes.get(line.name)?.hostname ?? line.name.slice(0, 12),
      }))
    return {
      ...chart,
      byNode: { cpu: named(byNode.cpu), memory: named(byNode.memory) },
      bounds,
      marks,
      exits,
    }
  }

  /** Like `history`, but without limits, markers and exits. */
  async past(
    connectionId: string,
    asked: MetricsSubject,
    range: PastRange,
    signal: AbortSignal,
  ): Promise<Charts> {
    const picture = await this.#parts.picture(connectionId, signal)
    return this.#past(connectionId, picture, subjectIn(picture, asked), range, signal)
  }

  async #past(
    connectionId: string,
    { nodes }: Pick<ClusterState, 'nodes'>,
    { subject, cores }: Pick<Found, 'subject' | 'cores'>,
    range: PastRange,
    signal: AbortSignal,
  ): Promise<Charts> {
    const { history, nodeLinks } = this.#parts
    const simulated = [...nodes.values()].find(
      ({ engineLabels }) => engineLabels['swarmdeck.demo'] === 'true',
    )
    if (simulated !== undefined)
      await this.#loadPast(
        connectionId,
        await nodeLinks.hostUnlessRefused(connectionId, simulated.id, signal),
      )
    return chartOf(await history.read(connectionId, subject, range), subject, cores)
  }

  /** Imports the demo engine's simulated history once. Readers must await it first. */
  #loadPast(connectionId: string, host: Host): Promise<void> {
    const known = this.#pasts.get(connectionId)
    if (known !== undefined) return known
    const load = async (): Promise<void> => {
      const batches = await demoPast(connectionId, host, AbortSignal.timeout(patienceMs))
      for (const batch of batches) this.#parts.history.add(batch)
    }
    const loading = load()
    this.#pasts.set(connectionId, loading)
    loading.catch(() => this.#pasts.delete(connectionId))
    return loading
  }

  async close(): Promise<void> {
    for (const meter of this.#meters.values()) meter.close()
    this.#meters.clear()
    await this.#parts.history.close()
  }

  #meter(connectionId: string): ClusterMeter {
    const known = this.#meters.get(connectionId)
    if (known) return known
    const { picture, present, nodeLinks, history, judge } = this.#parts
    const strains = new StrainWatch()
    const machines = new MachineWatch((nodeId, signal) =>
      nodeLinks.hostUnlessRefused(connectionId, nodeId, signal),
    )
    const disks = new FullDisks({
      read: async (nodeId, signal) =>
        readDisk(await nodeLinks.hostUnlessRefused(connectionId, nodeId, signal), signal),
      lastHour: async (nodeId) => {
        const { times, disk } = await this.#past(
          connectionId,
          present(connectionId) ?? { nodes: new Map() },
          { subject: { kind: 'node', nodeId }, cores: 1 },
          '1h',
          AbortSignal.timeout(patienceMs),
        )
        return { times, used: disk[0]?.values ?? [] }
      },
    })
    let latest: { readonly figures: Measured; readonly state: ClusterState } | null = null
    const tell = (): void => {
      // OOM kills are reported even if metrics are not being collected.
      if (latest === null)
        return judge(connectionId, strains.take({ at: new Date().toISOString(), nodes: [], tasks: [] }))
      const { figures, state } = latest
      const at = Date.parse(figures.at)
      judge(connectionId, [
        ...disks.explain(strains.take(figures), at),
        ...machines.look([...state.nodes.values()], at),
      ])
    }
    let last = 0
    const meter = new ClusterMeter({
      connect: (signal) => picture(connectionId, signal),
      picture: () => present(connectionId),
      open: async (nodeId, signal) =>
        openReader(await nodeLinks.hostUnlessRefused(connectionId, nodeId, signal), signal),
      onRound: (figures, state) => {
        const to = Date.parse(figures.at)
        const from = to - last > Math.max(longestSpanMs, 1.5 * figures.paceMs) ? to - firstSpanMs : last
        const samples = samplesOf(figures, state, new Date(last).toISOString())
        last = to
        history.add({ connectionId, from, to, samples, paceMs: figures.paceMs })
        latest = { figures, state }
        tell()
      },
      onRest: () => {
        latest = null
        judge(connectionId, [])
      },
    })
    this.#noteKills.set(connectionId, (serviceId, at) => {
      strains.noteKill(serviceId, at)
      tell()
      setTimeout(tell, killsToldFor).unref()
    })
    this.#meters.set(connectionId, meter)
    return meter
  }

  async #bounds(
    connectionId: string,
    { id, name, needs }: Service,
    signal: AbortSignal,
  ): Promise<MetricsHistory['bounds']> {
    const engine = await this.#parts.engine(connectionId, signal)
    const read = withLimits.safeParse(await inspectService(engine, id, signal))
    if (!read.success)
      throw new AppError('engine.failed', `Docker returned an unexpected response for service ${name}.`, {
        cause: read.error,
      })
    const limits = read.data.Spec.TaskTemplate?.Resources?.Limits
    return {
      cpuLimit: bound(limits?.NanoCPUs, 1e7),
      cpuReserved: bound(needs.nanoCpus, 1e7),
      memoryLimit: bound(limits?.MemoryBytes),
      memoryReserved: bound(needs.memoryBytes),
    }
  }
}

const withLimits = z.object({
  Spec: z.object({
    TaskTemplate: z
      .object({
        Resources: z
          .object({ Limits: z.object({ NanoCPUs: whole, MemoryBytes: whole }).nullish() })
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
const bound = (amount: number | undefined, unit = 1): number | null => (amount ? amount / unit : null)

interface Found {
  readonly subject: Subject
  /** The subject's names in the audit log. */
  readonly names: readonly string[]
  readonly service: Service | null
  readonly cores: number
}

function subjectIn(picture: ClusterState, { kind, id }: MetricsSubject): Found {
  if (kind === 'stack') return { subject: { kind, name: id }, names: [id], service: null, cores: 0 }
  if (kind === 'node') {
    const node = picture.nodes.get(id)
    if (node === undefined) throw new AppError('engine.notFound', `There is no node ${id}.`)
    const cores = node.nanoCpus / 1e9
    return { subject: { kind, nodeId: id }, names: [node.hostname], service: null, cores }
  }
  const service = picture.services.get(id)
  if (service === undefined) throw new AppError('engine.notFound', `There is no service ${id}.`)
  const names = [service.name, ...(service.stack === null ? [] : [service.stack])]
  return { subject: { kind, name: service.name }, names, service, cores: 0 }
}
