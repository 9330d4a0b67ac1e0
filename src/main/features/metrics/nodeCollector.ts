// Collects one node's metrics. Opens the reader on demand, and reopens it with a backoff after a failure.
import type { AppError } from '#shared/errors.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { toAppError } from '#core/docker/toAppError.ts'
import type { ReadingPair } from './nodeMetrics.ts'
import type { TaskContainer, Reader } from './nodeMetricsReader.ts'
import { NodeTaskMetrics } from './taskMetrics.ts'

/** The initial retry delay, which doubles with each consecutive failure. */
const BASE_BACKOFF_MS = 4_000
const MAX_BACKOFF_MS = 60_000
/** The minimum time between two readings. Rates computed over a shorter interval are too noisy. */
const MIN_INTERVAL_MS = 900
const READ_TIMEOUT_MS = 60_000
/** This timeout is long, because connecting may require authenticating to several jump hosts. */
const OPEN_TIMEOUT_MS = 60_000

export class NodeCollector {
  readonly #nodeId: string
  readonly #open: (signal: AbortSignal) => Promise<Reader>
  #reader: Reader | null = null
  #span: ReadingPair | null = null
  #tasks: NodeTaskMetrics | null = null
  #error: AppError | null = null
  #failures = 0
  #retryAt = 0
  #readAt = -Infinity
  #busy = false

  constructor(nodeId: string, open: (signal: AbortSignal) => Promise<Reader>) {
    this.#nodeId = nodeId
    this.#open = open
  }

  /** The last two readings. They stay available if a later poll fails. */
  get span(): ReadingPair | null {
    return this.#span
  }

  /**
   * The metrics of the node's tasks. Null while the node cannot be read. Old values are not kept, because the
   * node's containers may have changed since the last reading.
   */
  get tasks(): NodeTaskMetrics | null {
    return this.#tasks
  }

  get error(): AppError | null {
    return this.#error
  }

  /** The error that prevented some of the node's metrics from being read, or null. */
  get partialError(): AppError | null {
    return this.#span?.now.partialError ?? null
  }

  /** True after two readings, which is the minimum for computing rates. */
  get hasRates(): boolean {
    return this.#span !== null && this.#span.before !== null
  }

  /**
   * Takes one reading. Does nothing during another read, right after one, or while backing off after a
   * failure. Never rejects: a failure is stored in `error`.
   */
  async read(
    containers: readonly TaskContainer[],
    signal: AbortSignal,
    folders?: readonly string[],
  ): Promise<void> {
    const isTooSoon = performance.now() < Math.max(this.#retryAt, this.#readAt + MIN_INTERVAL_MS)
    if (this.#busy || isTooSoon) return
    this.#busy = true
    try {
      this.#reader ??= await this.#open(withTimeout(signal, OPEN_TIMEOUT_MS))
      const { tasks, ...reading } = await this.#reader.read(
        containers,
        withTimeout(signal, READ_TIMEOUT_MS),
        folders,
      )
      const last = this.#span?.now ?? null
      if (reading.at === last?.at) return
      this.#span = { before: this.#error === null ? last : null, now: reading }
      this.#tasks = (this.#tasks ?? new NodeTaskMetrics(this.#nodeId)).update(tasks)
      this.#readAt = performance.now()
      this.#error = null
      this.#failures = 0
    } catch (error) {
      this.release()
      if (signal.aborted) return
      this.#tasks = null
      this.#error = toAppError(error, 'Reading the node metrics')
      this.#retryAt = performance.now() + Math.min(BASE_BACKOFF_MS * 2 ** this.#failures, MAX_BACKOFF_MS)
      this.#failures += 1
    } finally {
      this.#busy = false
    }
  }

  /** Stops the metrics script on the node. The next read starts the script again. */
  release(): void {
    this.#reader?.close()
    this.#reader = null
  }
}
