// The figures of all clusters, now and in the past: a meter for each, made when somebody first asks.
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
  /** The live picture of a connection, once it is there. @throws AppError what keeps it from that */
  readonly picture: (connectionId: string, signal: AbortSignal) => Promise<ClusterState>
  /** The same as it was last seen, also while nobody leads the swarm; null while there is no link, or tasks are still to be read. Connects nothing. */
  readonly present: (connectionId: string) => ClusterState | null
  readonly nodeLinks: Pick<NodeLinks, 'hostUnlessRefused'>
  readonly audit: Pick<AuditLog, 'list'>
  readonly activity: Pick<Activity, 'list' | 'exitsSince'>
  readonly history: History
  /** Told what the figures say of the cluster's health, after each reading of them. */
  readonly judge: (connectionId: string, strains: readonly Strain[]) => void
}

/** Prometheus gives up after 10 s; milliseconds. */
const patienceMs = 6_000
/** Figures that are no older than so many readings need not be read again. */
const freshRounds = 2
/** A reading stands for the time since the one before, but for no longer than this, unless they are that far apart; milliseconds. */
const longestSpanMs = 90_000
/** The first one has none before. */
const firstSpanMs = 5_000
/** As many entries of the audit log, or events, as one page may have. */
const mostEntries = 1000

export class Metrics {
  readonly #parts: MetricsParts
  readonly #meters = new Map<string, ClusterMeter>()
  readonly #pasts = new Map<string, Promise<void>>()
  /** By connection: tells its health of a task that was killed for memory. */
  readonly #noteKills = new Map<string, (serviceId: string, at: number) => void>()
  readonly #fullest = new Map<string, FullestDisk>()
  /** When somebody last looked at a cluster. */
  readonly #lookedAt = new Map<string, number>()

  constructor(parts: MetricsParts) {
    this.#parts = parts
  }

  watch(connectionId: string, signal: AbortSignal): AsyncGenerator<Measured, void, undefined> {
    this.#lookedAt.set(connectionId, performance.now())
    return this.#meter(connectionId).watch(signal)
  }

  /** Fresh figures of all nodes; of those that answer within some seconds where others are slow. */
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
    throw new AppError('timeout', `No node told its figures within ${patienceMs / 1000} s.`)
  }

  /** Of two clusters, the one looked at last comes first. */
  readonly byInterest = (one: string, other: string): number =>
    (this.#lookedAt.get(other) ?? 0) - (this.#lookedAt.get(one) ?? 0)

  /** As they were read last; null where nobody reads them. */
  latest(connectionId: string): Measured | null {
    return this.#meters.get(connectionId)?.latest ?? null
  }

  /** As it was measured last, also where nobody measures any more; null where that never happened. */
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

  /** These clusters are read once a minute while nobody looks, and no others. */
  record(connectionIds: ReadonlySet<string>): void {
    for (const id of connectionIds) this.#meter(id).record(true)
    for (const [id, meter] of this.#meters) if (!connectionIds.has(id)) meter.record(false)
  }

  /** After a connection was removed. */
  forget(connectionId: string): void {
    this.#meters.get(connectionId)?.close()
    this.#meters.delete(connectionId)
    this.#noteKills.delete(connectionId)
    this.#lookedAt.delete(connectionId)
    this.#fullest.delete(connectionId)
    this.#pasts.delete(connectionId)
    this.#parts.history.forget(connectionId)
  }

  /** @throws AppError `engine.notFound` for what the cluster does not have */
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
        // Those of a stack have the names of its services.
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

  /** What was recorded of it, without what happened to it. @throws as `history` */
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

  /** Of a demo: its engine tells what would have been recorded. Nobody reads the history before that is in it. */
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
      // Kills are known also where nobody measures.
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
      throw new AppError('engine.failed', `The engine’s answer about service ${name} is not understood.`, {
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
/** The engine says 0 for none. */
const bound = (amount: number | undefined, unit = 1): number | null => (amount ? amount / unit : null)

interface Found {
  readonly subject: Subject
  /** By which the audit log knows it. */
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
