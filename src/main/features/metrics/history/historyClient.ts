// The client for the metrics history, which runs in a worker thread.
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { Worker } from 'node:worker_threads'
import { AppError } from '#shared/errors.ts'
import type { Log } from '#core/deps.ts'
import { resolveWorkerFile } from '#core/platform/resolveWorkerFile.ts'
import type { HistoryRange } from './resolutions.ts'
import { HistoryStore, type HistoryData } from './historyStore.ts'
import type { Batch, Subject } from './series.ts'
import type { FromHistory, HistoryWorkerData, ToHistory } from './workerMessages.ts'
import { waitAtMost } from '#shared/util/withTimeout.ts'

export interface History {
  add(batch: Batch): void
  /** @throws AppError `store.failed` if the history cannot be read. Live metrics do not depend on it. */
  read(connectionId: string, subject: Subject, range: HistoryRange): Promise<HistoryData>
  /** Sets whether this process writes the history file. Only one process may write, though several can read. */
  setWrites(writes: boolean): void
  forget(connectionId: string): void
  /** Flushes unsaved data. */
  close(): Promise<void>
}

const fileName = 'swarmdeck.metrics.db'
/**
 * The size limit of the history file. It is enough for one day of per-minute data from a cluster with 10,000
 * tasks. By comparison, a month of history for 100 services takes only a few MB.
 */
const MAX_FILE_BYTES = 256 * 1024 * 1024
/** A crashed worker is restarted at most this often. */
const RESTART_DELAY_MS = 60_000
const CLOSE_TIMEOUT_MS = 1500

/**
 * The worker starts on first use.
 * @param log Receives the worker's errors. An error that repeats is logged only once.
 */
export function openHistory(
  dataDir: string,
  log: Log,
  workerFile = resolveWorkerFile('historyWorker', join(import.meta.dirname, 'worker.ts')),
): History {
  return new HistoryThread(join(dataDir, fileName), workerFile, log)
}

interface PendingRead {
  resolve(data: HistoryData): void
  reject(error: Error): void
}

class HistoryThread implements History {
  readonly #path: string
  readonly #workerFile: string
  readonly #log: Log
  readonly #pendingReads = new Map<number, PendingRead>()
  #worker: Worker | null = null
  /** An in-memory store for the last hour of history, used only if the worker cannot start. */
  #fallbackStore: HistoryStore | null = null
  #startedAt = -Infinity
  #lastRequestId = 0
  #isWriter = false
  #lastError = ''
  #isClosed = false

  constructor(path: string, file: string, log: Log) {
    this.#path = path
    this.#workerFile = file
    this.#log = log
  }

  add(batch: Batch): void {
    if (this.#fallbackStore !== null) {
      this.#fallbackStore.add(batch)
      this.#fallbackStore.flush(Date.now(), false)
    } else this.#send({ kind: 'add', batch })
  }

  read(connectionId: string, subject: Subject, range: HistoryRange): Promise<HistoryData> {
    if (this.#fallbackStore !== null)
      return Promise.resolve(this.#fallbackStore.read(connectionId, subject, range, Date.now()))
    return new Promise((resolve, reject) => {
      this.#lastRequestId += 1
      const id = this.#lastRequestId
      this.#pendingReads.set(id, { resolve, reject })
      if (this.#send({ kind: 'read', id, connectionId, subject, range })) return
      this.#pendingReads.delete(id)
      reject(readError('its worker thread has exited'))
    })
  }

  setWrites(writes: boolean): void {
    if (writes === this.#isWriter) return
    this.#isWriter = writes
    if (this.#worker !== null) this.#send({ kind: 'writes', writes })
  }

  forget(connectionId: string): void {
    this.#fallbackStore?.forget(connectionId)
    if (this.#worker !== null || existsSync(this.#path)) this.#send({ kind: 'forget', connectionId })
  }

  async close(): Promise<void> {
    const worker = this.#worker
    this.#isClosed = true
    if (worker === null) return
    const exited = new Promise<void>((resolve) => worker.once('exit', () => resolve()))
    post(worker, { kind: 'close' })
    await waitAtMost(exited, CLOSE_TIMEOUT_MS)
    await worker.terminate()
  }

  #send(message: ToHistory): boolean {
    const worker = this.#worker ?? this.#start()
    if (worker !== null) post(worker, message)
    return worker !== null
  }

  #start(): Worker | null {
    if (
      this.#isClosed ||
      this.#fallbackStore !== null ||
      performance.now() - this.#startedAt < RESTART_DELAY_MS
    )
      return null
    this.#startedAt = performance.now()
    const worker = this.#createWorker()
    if (worker === null) return null
    worker.unref()
    worker.on('message', (message: FromHistory) => this.#onMessage(message))
    worker.on('error', (error) => this.#logError(String(error)))
    let isReady = false
    worker.once('message', () => {
      isReady = true
    })
    worker.on('exit', () => {
      this.#worker = null
      if (!isReady && !this.#isClosed) this.#fallbackStore = new HistoryStore(null)
      for (const pendingRead of this.#pendingReads.values())
        pendingRead.reject(readError('its worker thread has exited'))
      this.#pendingReads.clear()
    })
    this.#worker = worker
    post(worker, { kind: 'writes', writes: this.#isWriter })
    return worker
  }

  #createWorker(): Worker | null {
    try {
      return new Worker(this.#workerFile, {
        workerData: { path: this.#path, maxBytes: MAX_FILE_BYTES } satisfies HistoryWorkerData,
        // Make V8 collect garbage sooner. Otherwise, 50 MB of already processed messages can accumulate.
        resourceLimits: { maxYoungGenerationSizeMb: 4 },
      })
    } catch (error) {
      this.#logError(String(error))
      this.#fallbackStore = new HistoryStore(null)
      return null
    }
  }

  #onMessage(message: FromHistory): void {
    if (message.kind === 'ready') return
    if (message.kind === 'trouble') return this.#logError(message.text)
    const pendingRead = this.#pendingReads.get(message.id)
    this.#pendingReads.delete(message.id)
    if (message.kind === 'past') pendingRead?.resolve(message.past)
    else pendingRead?.reject(readError(message.text))
  }

  #logError(reason: string): void {
    if (reason === this.#lastError) return
    this.#lastError = reason
    this.#log('warn', 'The metrics history cannot be written', { reason })
  }
}

const post = (worker: Worker, message: ToHistory): void => worker.postMessage(message, [])

const readError = (reason: string): AppError =>
  new AppError('store.failed', `The metrics history cannot be read: ${reason}.`)
