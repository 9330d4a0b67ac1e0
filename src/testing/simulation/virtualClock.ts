// A clock that jumps from timer to timer. It replaces the timers of the whole process for good, so the simulation
// needs its own process. Unlike `startFastClock`, it does not wait for real sockets, and it can simulate sleep.
import fsPromises from 'node:fs/promises'
import { syncBuiltinESMExports } from 'node:module'
import timerPromises from 'node:timers/promises'
import zlib from 'node:zlib'

const EXTERNAL_WORK = /^(?:FSReq|CloseReq|Immediate)/

const timers = new Set<Timer>()
let monotonicMs = 0
let wallOffsetMs = 0
/** Node does not list compression, Web Crypto and whole-file jobs as active resources. */
let threadPoolJobs = 0

class Timer {
  dueMs = 0
  repeatedAtMs = -Infinity
  readonly run: () => void
  readonly #delayMs: number

  constructor(callback: () => void, delayMs = 1, repeats = false) {
    this.#delayMs = Math.max(1, Math.ceil(delayMs))
    this.run = () => {
      if (repeats) this.refresh().repeatedAtMs = monotonicMs
      else timers.delete(this)
      callback()
    }
    this.refresh()
  }

  refresh(): this {
    this.dueMs = monotonicMs + this.#delayMs
    timers.add(this)
    return this
  }

  unref(): this {
    return this
  }
}

const now = (): number => monotonicMs + wallOffsetMs
const clear = (timer: Timer): void => void timers.delete(timer)

export function installClock(): void {
  Date.now = now
  // The cluster feed orders its reads by this clock, so no two readings may be equal.
  let lastReadingMs = 0
  performance.now = () => (lastReadingMs = Math.max(monotonicMs, lastReadingMs + 2 ** -10))
  Object.assign(globalThis, {
    Date: new Proxy(Date, {
      construct: (RealDate, args: [] | [number]) =>
        args.length === 0 ? new RealDate(now()) : new RealDate(...args),
    }),
    setTimeout: (run: (value: unknown) => void, ms?: number, value?: unknown) =>
      new Timer(() => run(value), ms),
    setInterval: (run: () => void, ms?: number) => new Timer(run, ms, true),
    clearTimeout: clear,
    clearInterval: clear,
  })
  AbortSignal.timeout = (ms) => {
    const controller = new AbortController()
    setTimeout(() => controller.abort(new DOMException('The operation timed out', 'TimeoutError')), ms)
    return controller.signal
  }
  Object.assign(timerPromises, {
    setTimeout: (ms: number, value: unknown, { signal }: { signal?: AbortSignal } = {}) =>
      new Promise((resolve, reject) => {
        const abort = (): void => reject(new DOMException('The operation was aborted', 'AbortError'))
        if (signal?.aborted) abort()
        signal?.addEventListener('abort', abort)
        setTimeout(() => {
          signal?.removeEventListener('abort', abort)
          resolve(value)
        }, ms)
      }),
  })
  countThreadPoolJobs()
  syncBuiltinESMExports()
}

function countThreadPoolJobs(): void {
  const count: ProxyHandler<() => unknown>['apply'] = (method, self, args) => {
    threadPoolJobs += 1
    return Promise.resolve(Reflect.apply(method, self, args)).finally(() => (threadPoolJobs -= 1))
  }
  for (const name of ['digest', 'importKey', 'sign']) wrapMethod(crypto.subtle, name, count)
  for (const name of ['appendFile', 'readFile', 'writeFile']) wrapMethod(fsPromises, name, count)
  for (const stream of [zlib.createZstdCompress(), zlib.createZstdDecompress()])
    wrapMethod(
      Reflect.getPrototypeOf(stream) ?? stream,
      '_transform',
      (method, self, [chunk, encoding, done]: [Buffer, string, () => void]) => {
        threadPoolJobs += 1
        const finish = (): void => {
          threadPoolJobs -= 1
          done()
        }
        Reflect.apply(method, self, [chunk, encoding, finish])
      },
    )
}

export function wrapMethod(object: object, name: string, apply: ProxyHandler<() => unknown>['apply']): void {
  const method: unknown = Reflect.get(object, name)
  if (typeof method !== 'function') throw new Error(`There is no method ${name}.`)
  Reflect.set(object, name, new Proxy(method, { apply }))
}

const isBusy = (): boolean =>
  threadPoolJobs > 0 || process.getActiveResourcesInfo().some((name) => EXTERNAL_WORK.test(name))

/**
 * Time stands still while any work is in progress, so the result does not depend on the computer's speed.
 * @param minIntervalMs slows down the timers from `setInterval`
 */
export async function advanceClock(ms: number, minIntervalMs: number): Promise<void> {
  const endMs = monotonicMs + ms
  for (;;) {
    do await timerPromises.setImmediate()
    while (isBusy())
    let next: Timer | undefined
    let nextMs = endMs
    for (const timer of timers) {
      const dueMs = Math.max(timer.dueMs, timer.repeatedAtMs + minIntervalMs)
      if (dueMs >= nextMs) continue
      next = timer
      nextMs = dueMs
    }
    monotonicMs = Math.max(monotonicMs, nextMs)
    if (next === undefined) return
    process.nextTick(next.run)
  }
}

/** Changes the time without running timers. Timers count a sleep on macOS, but not on Linux. */
export function jumpClock(ms: number, { timersCount }: { readonly timersCount: boolean }): void {
  if (timersCount) monotonicMs += ms
  else wallOffsetMs += ms
}

/** Simulates the exit of the process. */
export const clearAllTimers = (): void => timers.clear()
