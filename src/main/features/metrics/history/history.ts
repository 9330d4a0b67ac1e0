// The client for the metrics history, which runs in a worker thread.
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { Worker } from 'node:worker_threads'
import { AppError } from '../../../../shared/errors.ts'
import type { Log } from '../../../core/deps.ts'
import { threadFile } from '../../../core/platform/threadFile.ts'
import type { PastRange } from './grains.ts'
import { HistoryBook, type Past } from './historyBook.ts'
import type { Batch, Subject } from './lines.ts'
import type { FromHistory, HistoryFile, ToHistory } from './messages.ts'
import { pause } from '../../../../shared/util/pause.ts'

export interface History {
  add(batch: Batch): void
  /** @throws AppError `store.failed` if the history cannot be read. Live metrics do not depend on it. */
  read(connectionId: string, subject: Subject, range: PastRange): Promise<Past>
  /** Only one process may write, though several can read. */
  setWrites(writes: boolean): void
  forget(connectionId: string): void
  /** Flushes unsaved data. */
  close(): Promise<void>
}

const fileName = 'swarmdeck.metrics.db'
/** A month of 100 services takes a few MB. For 10,000 tasks, this holds one day of per-minute data. */
const longestBytes = 256 * 1024 * 1024
/** A crashed worker is restarted at most this often. */
const restMs = 60_000
const closingMs = 1500

/**
 * The worker starts on first use.
 * @param log a repeated error is logged only once
 * @param thread the path of the worker script
 */
export function openHistory(
  dataDir: string,
  log: Log,
  thread = threadFile('historyWorker', join(import.meta.dirname, 'worker.ts')),
): History {
  return new HistoryThread(join(dataDir, fileName), thread, log)
}

interface Waiting {
  resolve(past: Past): void
  reject(error: Error): void
}

class HistoryThread implements History {
  readonly #path: string
  readonly #file: string
  readonly #log: Log
  readonly #waiting = new Map<number, Waiting>()
  #worker: Worker | null = null
  /** If the worker cannot start at all, this keeps the last hour in memory. */
  #book: HistoryBook | null = null
  #startedAt = -Infinity
  #next = 0
  #writes = false
  #trouble = ''
  #isClosed = false

  constructor(path: string, file: string, log: Log) {
    this.#path = path
    this.#file = file
    this.#log = log
  }

  add(batch: Batch): void {
    if (this.#book !== null) {
      this.#book.add(batch)
      this.#book.settle(Date.now(), false)
    } else this.#send({ kind: 'add', batch })
  }

  read(connectionId: string, subject: Subject, range: PastRange): Promise<Past> {
    if (this.#book !== null) return Promise.resolve(this.#book.read(connectionId, subject, range, Date.now()))
    return new Promise((resolve, reject) => {
      this.#next += 1
      const id = this.#next
      this.#waiting.set(id, { resolve, reject })
      if (this.#send({ kind: 'read', id, connectionId, subject, range })) return
      this.#waiting.delete(id)
      reject(unreadable('its worker thread has exited'))
    })
  }

  setWrites(writes: boolean): void {
    if (writes === this.#writes) return
    this.#writes = writes
    if (this.#worker !== null) this.#send({ kind: 'writes', writes })
  }

  forget(connectionId: string): void {
    this.#book?.forget(connectionId)
    if (this.#worker !== null || existsSync(this.#path)) this.#send({ kind: 'forget', connectionId })
  }

  async close(): Promise<void> {
    const worker = this.#worker
    this.#isClosed = true
    if (worker === null) return
    const ended = new Promise<void>((resolve) => worker.once('exit', () => resolve()))
    say(worker, { kind: 'close' })
    const late = new AbortController()
    await Promise.race([ended, pause(closingMs, late.signal)])
    late.abort()
    await worker.terminate()
  }

  #send(message: ToHistory): boolean {
    const worker = this.#worker ?? this.#start()
    if (worker !== null) say(worker, message)
    return worker !== null
  }

  #start(): Worker | null {
    if (this.#isClosed || this.#book !== null || performance.now() - this.#startedAt < restMs) return null
    this.#startedAt = performance.now()
    const worker = this.#thread()
    if (worker === null) return null
    worker.unref()
    worker.on('message', (message: FromHistory) => this.#hear(message))
    worker.on('error', (error) => this.#note(String(error)))
    let isReady = false
    worker.once('message', () => {
      isReady = true
    })
    worker.on('exit', () => {
      this.#worker = null
      if (!isReady && !this.#isClosed) this.#book = new HistoryBook(null)
      for (const waiting of this.#waiting.values()) waiting.reject(unreadable('its worker thread has exited'))
      this.#waiting.clear()
    })
    this.#worker = worker
    say(worker, { kind: 'writes', writes: this.#writes })
    return worker
  }

  #thread(): Worker | null {
    try {
      return new Worker(this.#file, {
        workerData: { path: this.#path, longestBytes } satisfies HistoryFile,
        // Messages are short-lived. Without this limit, V8 lets 50 MB of them accumulate before collecting.
        resourceLimits: { maxYoungGenerationSizeMb: 4 },
      })
    } catch (error) {
      this.#note(String(error))
      this.#book = new HistoryBook(null)
      return null
    }
  }

  #hear(message: FromHistory): void {
    if (message.kind === 'ready') return
    if (message.kind === 'trouble') return this.#note(message.text)
    const waiting = this.#waiting.get(message.id)
    this.#waiting.delete(message.id)
    if (message.kind === 'past') waiting?.resolve(message.past)
    else waiting?.reject(unreadable(message.text))
  }

  #note(trouble: string): void {
    if (trouble === this.#trouble) return
    this.#trouble = trouble
    this.#log('warn', 'The metrics history cannot be written', { reason: trouble })
  }
}

const say = (worker: Worker, message: ToHistory): void => worker.postMessage(message, [])

const unreadable = (why: string): AppError =>
  new AppError('store.failed', `The metrics history cannot be read: ${why}.`)
