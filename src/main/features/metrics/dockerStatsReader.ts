// Fallback for nodes without shell access. Docker's stats API has container metrics, but almost no host metrics.
import { z } from 'zod'
import type { AppError } from '#shared/errors.ts'
import type { Engine } from '#core/docker/engine.ts'
import { list, parseRecord } from '#core/docker/fieldSchemas.ts'
import { readInfo } from '#core/docker/api/system.ts'
import { readContainerSample } from '#core/docker/api/containers.ts'
import type { HostCounters, Reading, TaskCounters } from './counters.ts'
import type { TaskContainer, Reader } from './nodeMetricsReader.ts'

/** Stats are slow: some Docker versions take a second per container. */
const MAX_PARALLEL_REQUESTS = 5
/**
 * Stats requests are expensive for Docker. After each reading, pause for its duration multiplied by this
 * factor.
 */
const COOLDOWN_FACTOR = 4

const count = z.number().nullish()
const statsRecord = z.object({
  read: z.string(),
  cpu_stats: z.object({
    cpu_usage: z.object({ total_usage: count }),
    throttling_data: z.object({ periods: count, throttled_periods: count }).nullish(),
  }),
  memory_stats: z.object({
    usage: count,
    limit: count,
    stats: z.record(z.string(), z.number()).nullish(),
  }),
  blkio_stats: z
    .object({ io_service_bytes_recursive: list(z.object({ op: z.string(), value: z.number() })) })
    .nullish(),
  networks: z.record(z.string(), z.object({ rx_bytes: z.number(), tx_bytes: z.number() })).nullish(),
})
type Stats = z.infer<typeof statsRecord>
const infoRecord = z.object({ NCPU: z.number(), MemTotal: z.number() })

export class DockerStatsReader implements Reader {
  readonly #engine: Engine
  readonly #partialError: AppError
  #latest: Reading | null = null
  #cooldownUntil = 0

  /** @param partialError Explains why host metrics are unavailable. It is attached to every reading. */
  constructor(engine: Engine, partialError: AppError) {
    this.#engine = engine
    this.#partialError = partialError
  }

  async read(containers: readonly TaskContainer[], signal: AbortSignal): Promise<Reading> {
    if (this.#latest !== null && performance.now() < this.#cooldownUntil) return this.#latest
    const startedAt = performance.now()
    const response = await readInfo(this.#engine, signal, { about: 'the system information' })
    const { NCPU: cores, MemTotal: memoryTotal } = parseRecord(infoRecord, response, 'the system information')
    const tasks = await readContainerStats(this.#engine, containers, signal, memoryTotal)
    const now = performance.now()
    this.#cooldownUntil = now + (now - startedAt) * COOLDOWN_FACTOR
    this.#latest = {
      at: Date.now(),
      clock: now / 1000,
      machine: { ...emptyHostCounters, cores, memoryTotal },
      tasks,
      partialError: this.#partialError,
    }
    return this.#latest
  }

  close(): void {}
}

const emptyHostCounters: HostCounters = {
  cpu: null,
  perCore: [],
  cores: 0,
  load: null,
  memoryUsed: null,
  memoryTotal: null,
  swapUsed: null,
  swapTotal: null,
  diskUsed: null,
  diskTotal: null,
  networkReceived: null,
  networkSent: null,
  pressure: null,
  uptimeSeconds: null,
}

/** Reads the stats of each container, skipping exited containers. `memoryTotal` is the host's memory in bytes. */
export async function readContainerStats(
  engine: Engine,
  containers: readonly TaskContainer[],
  signal: AbortSignal,
  memoryTotal = Infinity,
): Promise<TaskCounters[]> {
  const queue = [...containers]
  const found: TaskCounters[] = []
  const work = async (): Promise<void> => {
    for (let next = queue.shift(); next !== undefined; next = queue.shift()) {
      const { containerId, id: taskId, serviceId } = next
      const about = `the metrics of container ${containerId.slice(0, 12)}`
      const response = await readContainerSample(engine, containerId, signal, { about }).catch(
        (error: unknown) => {
          if (isGone(error)) return null
          throw error
        },
      )
      const stats = response === null ? null : parseRecord(statsRecord, response, about)
      if (stats !== null) found.push({ taskId, serviceId, ...countersOf(stats, memoryTotal) })
    }
  }
  await Promise.all(Array.from({ length: MAX_PARALLEL_REQUESTS }, work))
  return found
}

const isGone = (error: unknown): boolean =>
  error instanceof Error &&
  'code' in error &&
  (error.code === 'engine.notFound' || error.code === 'engine.conflict')

function countersOf(stats: Stats, memoryTotal: number): Omit<TaskCounters, 'taskId' | 'serviceId'> {
  const { cpu_stats: cpu, memory_stats: memory, blkio_stats: blocks, networks } = stats
  const { usage, limit, stats: details } = memory
  const cache = details?.['total_inactive_file'] ?? details?.['inactive_file'] ?? 0
  const { periods, throttled_periods: throttled } = cpu.throttling_data ?? {}
  const nanos = cpu.cpu_usage.total_usage
  const bytes = (op: string): number | null =>
    blocks?.io_service_bytes_recursive
      .filter((each) => each.op.toLowerCase() === op)
      .reduce((sum, { value }) => sum + value, 0) ?? null
  const interfaces = networks ? Object.values(networks) : null
  return {
    clock: Date.parse(stats.read) / 1000,
    cpuSeconds: typeof nanos === 'number' ? nanos / 1e9 : null,
    throttled:
      typeof periods === 'number' && typeof throttled === 'number' ? { used: throttled, of: periods } : null,
    memoryUsed: typeof usage === 'number' ? usage - (cache < usage ? cache : 0) : null,
    // If a container has no memory limit, Docker reports the host's total memory as its limit.
    memoryLimit: typeof limit === 'number' && limit > 0 && limit < memoryTotal ? limit : null,
    oomKills: null,
    diskRead: bytes('read'),
    diskWritten: bytes('write'),
    networkReceived: interfaces?.reduce((sum, { rx_bytes: received }) => sum + received, 0) ?? null,
    networkSent: interfaces?.reduce((sum, { tx_bytes: sent }) => sum + sent, 0) ?? null,
  }
}
