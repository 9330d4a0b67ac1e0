// Loads large stack files in a worker thread. Loading 1 MB takes two seconds, which would block the main
// thread.
import { once } from 'node:events'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { Worker } from 'node:worker_threads'
import type { StackCheck, StackSource } from '#shared/model/swarm/stack.ts'
import { Semaphore } from '../jobs/semaphore.ts'
import { resolveWorkerFile } from '../platform/resolveWorkerFile.ts'
import { loadStack, type LoadResult } from './loadStack.ts'

/** Up to this size, loading directly is faster than sending the files to the worker. */
const MAX_INLINE_CHARS = 20_000
const WORKER_IDLE_TIMEOUT_MS = 60_000

const workerSlot = new Semaphore(1)
let thread: Worker | null = null
let idleTimer: NodeJS.Timeout | undefined

export interface LoadRequest {
  readonly source: StackSource
  /** If true, return only the validation result, because transferring a large parsed file is slow. */
  readonly onlyCheck: boolean
}

/**
 * Runs `loadStack`, in a worker thread if the files are large. `signal` cancels the request only while it is
 * waiting for the worker.
 */
export const loadInWorker = (source: StackSource, signal: AbortSignal): Promise<LoadResult> =>
  load({ source, onlyCheck: false }, signal)

export type StackLoader = typeof loadInWorker

/** Returns a `loadInWorker` that loads equal files only once. It holds their secrets, so keep it only for one request. */
export function createStackLoader(): StackLoader {
  const results = new Map<StackSource, LoadResult>()
  return async (source, signal) => {
    for (const [earlier, result] of results) if (isDeepStrictEqual(earlier, source)) return result
    const result = await loadInWorker(source, signal)
    results.set(source, result)
    return result
  }
}

export const checkInWorker = async (source: StackSource, signal: AbortSignal): Promise<StackCheck> =>
  (await load({ source, onlyCheck: true }, signal)).check

async function load(request: LoadRequest, signal: AbortSignal): Promise<LoadResult> {
  const size = request.source.files.reduce((sum, file) => sum + file.text.length, 0)
  if (size <= MAX_INLINE_CHARS) return loadStack(request.source)
  const release = await workerSlot.acquire(signal)
  clearTimeout(idleTimer)
  try {
    thread ??= start()
    return await sendRequest(thread, request)
  } finally {
    idleTimer = setTimeout(() => void thread?.terminate(), WORKER_IDLE_TIMEOUT_MS).unref()
    release()
  }
}

function start(): Worker {
  const worker = new Worker(resolveWorkerFile('loadWorker', join(import.meta.dirname, 'loadWorker.ts')))
  // Ignore errors here. `sendRequest` has its own error listener.
  worker.on('error', () => {})
  worker.on('exit', () => {
    if (thread === worker) thread = null
  })
  return worker
}

/** The worker keeps the process alive only while a request is pending. */
async function sendRequest(worker: Worker, request: LoadRequest): Promise<LoadResult> {
  const listenerCleanup = new AbortController()
  const { signal } = listenerCleanup
  const exited = once(worker, 'exit', { signal }).then(() => {
    throw new Error('The worker that loads stack files exited unexpectedly.')
  })
  worker.ref()
  try {
    const response = new Promise<LoadResult>((resolve) => worker.once('message', resolve))
    worker.postMessage(request, [])
    // `exited` rejects if the worker throws or exits before it responds.
    return await Promise.race([response, exited])
  } finally {
    listenerCleanup.abort()
    exited.catch(() => {})
    worker.unref()
  }
}
