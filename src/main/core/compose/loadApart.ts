// Loads large stack files in a thread of its own: a megabyte takes two seconds, in which the program would answer nobody.
import { once } from 'node:events'
import { join } from 'node:path'
import { Worker } from 'node:worker_threads'
import type { StackCheck, StackSource } from '../../../shared/model/stack.ts'
import { Slots } from '../jobs/slots.ts'
import { threadFile } from '../platform/threadFile.ts'
import { loadStack, type Loaded } from './loadStack.ts'

/** Characters that are loaded sooner than a thread is told of them. */
const smallUpTo = 20_000
/** The thread ends after so long without work; milliseconds. */
const idleMs = 60_000

const turns = new Slots(1)
let thread: Worker | null = null
let idle: NodeJS.Timeout | undefined

export interface ToLoad {
  readonly source: StackSource
  /** Of a large file, the rest takes long to hand over. */
  readonly onlyCheck: boolean
}

/** As `loadStack`. What nobody waits for any more is not begun. */
export const loadApart = (source: StackSource, signal: AbortSignal): Promise<Loaded> =>
  load({ source, onlyCheck: false }, signal)

/** What there is to say about the files. */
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
  // Whoever waits hears of it
  worker.on('error', () => {})
  worker.on('exit', () => {
    if (thread === worker) thread = null
  })
  return worker
}

/** The program does not end before the answer, nor wait for the thread afterwards. */
async function answerOf(worker: Worker, what: ToLoad): Promise<Loaded> {
  const settled = new AbortController()
  const { signal } = settled
  const ended = once(worker, 'exit', { signal }).then(() => {
    throw new Error('The thread that loads stack files has ended.')
  })
  worker.ref()
  try {
    const answer = new Promise<Loaded>((resolve) => worker.once('message', resolve))
    worker.postMessage(what, [])
    // Rejects where the thread fails
    return await Promise.race([answer, ended])
  } finally {
    settled.abort()
    ended.catch(() => {})
    worker.unref()
  }
}
