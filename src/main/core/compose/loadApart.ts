// Loads large stack files in a worker thread. One megabyte takes two seconds and would block the main thread.
import { once } from 'node:events'
import { join } from 'node:path'
import { Worker } from 'node:worker_threads'
import type { StackCheck, StackSource } from '../../../shared/model/stack.ts'
import { Slots } from '../jobs/slots.ts'
import { threadFile } from '../platform/threadFile.ts'
import { loadStack, type Loaded } from './loadStack.ts'

/** Up to this size, loading directly is faster than sending the files to the worker. */
const smallUpTo = 20_000
const idleMs = 60_000

const turns = new Slots(1)
let thread: Worker | null = null
let idle: NodeJS.Timeout | undefined

export interface ToLoad {
  readonly source: StackSource
  /** Returns only the check, because transferring a large parsed file is slow. */
  readonly onlyCheck: boolean
}

/** Like `loadStack`. A request that is aborted while it is queued never starts. */
export const loadApart = (source: StackSource, signal: AbortSignal): Promise<Loaded> =>
  load({ source, onlyCheck: false }, signal)

export const checkApart = async (source: StackSource, signal: AbortSignal): Promise<StackCheck> =>
  (await load({ source, onlyCheck: true }, signal)).check

async function load(what: ToLoad, signal: AbortSignal): Promise<Loaded> {
  const size = what.source.files.reduce((sum, file) => sum + file.text.length, 0)
  if (size <= smallUpTo) return loadStack(what.source)
  const leave = await turns.take(signal)
  clearTimeout(idle)
  try {
    thread ??= start()
    return await answerOf(thread, what)
  } finally {
    idle = setTimeout(() => void thread?.terminate(), idleMs).unref()
    leave()
  }
}

function start(): Worker {
  const worker = new Worker(threadFile('loadWorker', join(import.meta.dirname, 'loadWorker.ts')))
  // A pending request gets the error through its own listener.
  worker.on('error', () => {})
  worker.on('exit', () => {
    if (thread === worker) thread = null
  })
  return worker
}

/** The worker keeps the process alive only while a request is pending. */
async function answerOf(worker: Worker, what: ToLoad): Promise<Loaded> {
  const settled = new AbortController()
  const { signal } = settled
  const ended = once(worker, 'exit', { signal }).then(() => {
    throw new Error('The worker that loads stack files exited unexpectedly.')
  })
  worker.ref()
  try {
    const answer = new Promise<Loaded>((resolve) => worker.once('message', resolve))
    worker.postMessage(what, [])
    // Rejects if the worker fails.
    return await Promise.race([answer, ended])
  } finally {
    settled.abort()
    ended.catch(() => {})
    worker.unref()
  }
}
