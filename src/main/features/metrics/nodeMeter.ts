// The figures of one node: its reader is opened when it is needed, and again after a pause where it failed.
import type { AppError } from '../../../shared/errors.ts'
import { toAppError } from '../../core/docker/toAppError.ts'
import type { Span } from './figures.ts'
import type { ContainerOfTask, Reader } from './reader.ts'
import { NodeTasks } from './taskFigures.ts'

/** After a failure it rests for so long, twice as long after each further one; milliseconds. */
const restMs = 4_000
const longestRestMs = 60_000
/** Rates over less than this would say little; milliseconds. */
const shortestMs = 900
/** A reader that says nothing for so long is as good as gone. */
const patienceMs = 60_000
/** It may take logins on several jump hosts. */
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

  /** The latest two readings; they stay while the node cannot be read. */
  get span(): Span | null {
    return this.#span
  }

  /** Null also while the node cannot be read: what it said of its containers may no longer be so. */
  get tasks(): NodeTasks | null {
    return this.#tasks
  }

  /** Why it cannot be read now. */
  get error(): AppError | null {
    return this.#error
  }

  /** Why it tells less than others. */
  get lacking(): AppError | null {
    return this.#span?.now.lacking ?? null
  }

  /** The first reading has levels only. */
  get hasRates(): boolean {
    return this.#span !== null && this.#span.before !== null
  }

  /** Reads once, unless it is still at it or rests after a failure. Never rejects. */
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
      this.#error = toAppError(error, 'Reading its figures')
      this.#restsUntil = performance.now() + Math.min(restMs * 2 ** this.#failures, longestRestMs)
      this.#failures += 1
    } finally {
      this.#busy = false
    }
  }

  /** Ends what runs on the node; the next reading begins anew. */
  release(): void {
    this.#reader?.close()
    this.#reader = null
  }
}
