// Collects one node's metrics. Opens the reader on demand, and reopens it with a backoff after a failure.
import type { AppError } from '../../../shared/errors.ts'
import { toAppError } from '../../core/docker/toAppError.ts'
import type { Span } from './figures.ts'
import type { ContainerOfTask, Reader } from './reader.ts'
import { NodeTasks } from './taskFigures.ts'

/** Doubles with each consecutive failure. */
const restMs = 4_000
const longestRestMs = 60_000
/** Rates over a shorter interval are too noisy. */
const shortestMs = 900
const patienceMs = 60_000
/** Connecting may require logins on several jump hosts. */
const openingMs = 60_000

export class NodeMeter {
  readonly #nodeId: string
  readonly #open: (signal: AbortSignal) => Promise<Reader>
  #reader: Reader | null = null
  #span: Span | null = null
  #tasks: NodeTasks | null = null
  #error: AppError | null = null
  #failures = 0
  #restsUntil = 0
  #readAt = -Infinity
  #busy = false

  constructor(nodeId: string, open: (signal: AbortSignal) => Promise<Reader>) {
    this.#nodeId = nodeId
    this.#open = open
  }

  /** The last two readings. They are kept while the node cannot be read. */
  get span(): Span | null {
    return this.#span
  }

  /** Null while the node cannot be read, because its containers may have changed. */
  get tasks(): NodeTasks | null {
    return this.#tasks
  }

  get error(): AppError | null {
    return this.#error
  }

  /** Why some of the node's metrics are missing. */
  get lacking(): AppError | null {
    return this.#span?.now.lacking ?? null
  }

  /** Rates need two readings. */
  get hasRates(): boolean {
    return this.#span !== null && this.#span.before !== null
  }

  /** Reads once, unless a read is in progress or it is too soon. Never rejects. */
  async read(containers: readonly ContainerOfTask[], signal: AbortSignal): Promise<void> {
    const rests = performance.now() < Math.max(this.#restsUntil, this.#readAt + shortestMs)
    if (this.#busy || rests) return
    this.#busy = true
    try {
      this.#reader ??= await this.#open(AbortSignal.any([signal, AbortSignal.timeout(openingMs)]))
      const { tasks, ...reading } = await this.#reader.read(
        containers,
        AbortSignal.any([signal, AbortSignal.timeout(patienceMs)]),
      )
      const last = this.#span?.now ?? null
      if (reading.at === last?.at) return
      this.#span = { before: this.#error === null ? last : null, now: reading }
      this.#tasks = (this.#tasks ?? new NodeTasks(this.#nodeId)).take(tasks)
      this.#readAt = performance.now()
      this.#error = null
      this.#failures = 0
    } catch (error) {
      this.release()
      if (signal.aborted) return
      this.#tasks = null
      this.#error = toAppError(error, 'Reading the node metrics')
      this.#restsUntil = performance.now() + Math.min(restMs * 2 ** this.#failures, longestRestMs)
      this.#failures += 1
    } finally {
      this.#busy = false
    }
  }

  /** Stops the script on the node. The next read starts it again. */
  release(): void {
    this.#reader?.close()
    this.#reader = null
  }
}
