// Backpressure for streams. Sending an item costs one credit, and the reader grants a new credit for each item
// that it consumes. A stream's delivery mode decides what happens to new items when no credit is left.
import { AppError } from '../errors.ts'
import type { CoalescedSource } from '../contract/index.ts'
import type { Delivery } from '../contract/defineMethod.ts'

/**
 * How many items can be sent before the reader has to acknowledge an item. For lossless streams, 32 is enough
 * to saturate a connection with 50 ms latency. The other modes use 1, so that a slow reader receives at most
 * one outdated item.
 */
export const initialCredit: Readonly<Record<Delivery, number>> = { lossless: 32, coalesced: 1, latest: 1 }

/** Counts the items that may still be sent. */
export class Credit {
  #remaining: number
  #wake: (() => void) | null = null

  constructor(initial: number) {
    this.#remaining = initial
  }

  grant(count: number): void {
    this.#remaining += count
    this.#wake?.()
  }

  /** Waits for credit without spending it. Rejects with `cancelled` when the signal aborts. */
  async available(signal: AbortSignal): Promise<void> {
    while (this.#remaining <= 0) {
      await abortable(new Promise<void>((resolve) => (this.#wake = resolve)), signal)
    }
  }

  spend(): void {
    this.#remaining -= 1
  }
}

/**
 * Sends items as credit allows, until the source ends. Rejects if the source fails, or with `cancelled` on abort.
 * If the source ends or fails, the items already read are sent first. The source's iterator is always closed.
 */
export async function deliver<T>(
  source: AsyncIterable<T> | CoalescedSource<T>,
  delivery: Delivery,
  credit: Credit,
  send: (item: T) => void,
  signal: AbortSignal,
): Promise<void> {
  if (delivery === 'lossless') return deliverEach(source, credit, send, signal)
  if (delivery === 'latest') {
    const latest = {
      merge: (_older: T, newer: T): T => newer,
      [Symbol.asyncIterator]: () => source[Symbol.asyncIterator](),
    }
    return deliverMerged(latest, credit, send, signal)
  }
  if (!('merge' in source))
    throw new AppError('internal', 'A coalesced stream must provide a merge function.')
  return deliverMerged(source, credit, send, signal)
}

/** Reads from the source only while there is credit, so that unsent items do not pile up in memory. */
async function deliverEach<T>(
  source: AsyncIterable<T>,
  credit: Credit,
  send: (item: T) => void,
  signal: AbortSignal,
): Promise<void> {
  const iterator = source[Symbol.asyncIterator]()
  try {
    for (;;) {
      await credit.available(signal)
      const next = await abortable(iterator.next(), signal)
      if (next.done === true) return
      credit.spend()
      send(next.value)
    }
  } finally {
    release(iterator)
  }
}

/** Reads the source continuously. While there is no credit, new items are merged into a single pending item. */
async function deliverMerged<T>(
  source: CoalescedSource<T>,
  credit: Credit,
  send: (item: T) => void,
  signal: AbortSignal,
): Promise<void> {
  const iterator = source[Symbol.asyncIterator]()
  const stop = new AbortController()
  const combinedSignal = AbortSignal.any([signal, stop.signal])
  let waiting: { readonly item: T } | null = null
  let outcome: { readonly failure?: unknown } | null = null
  let wake = (): void => {}

  const read = async (): Promise<void> => {
    try {
      for (;;) {
        const next = await abortable(iterator.next(), combinedSignal)
        if (next.done === true) break
        waiting = { item: waiting === null ? next.value : source.merge(waiting.item, next.value) }
        wake()
      }
      outcome = {}
    } catch (failure) {
      outcome = { failure }
    }
    wake()
  }
  // Getters prevent incorrect type narrowing. TypeScript cannot see that `read` changes these variables while
  // `write` is waiting.
  const getWaiting = (): { readonly item: T } | null => waiting
  const getOutcome = (): { readonly failure?: unknown } | null => outcome

  const write = async (): Promise<void> => {
    for (;;) {
      while (getWaiting() === null && getOutcome() === null) {
        await abortable(new Promise<void>((resolve) => (wake = resolve)), signal)
      }
      if (getWaiting() === null) break
      await credit.available(signal)
      const current = getWaiting()
      if (current === null) continue
      const [item, rest] = source.split?.(current.item) ?? [current.item, null]
      waiting = rest === null ? null : { item: rest }
      credit.spend()
      send(item)
    }
    const last = getOutcome()
    if (last !== null && 'failure' in last) throw last.failure
  }

  const reading = read()
  try {
    await write()
  } finally {
    stop.abort()
    await reading
    release(iterator)
  }
}

/** Closes the iterator without waiting for it, so that a source that hangs cannot delay cancellation. */
function release(iterator: AsyncIterator<unknown>): void {
  const returned = iterator.return?.()
  if (returned !== undefined) Promise.resolve(returned).catch(() => {})
}

/** Settles like `promise`, but rejects with `cancelled` as soon as the signal aborts. */
export function abortable<T>(promise: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise<T>((resolve, reject) => {
    const abort = (): void => reject(new AppError('cancelled', 'The request was canceled.'))
    if (signal.aborted) {
      abort()
      promise.catch(() => {})
      return
    }
    signal.addEventListener('abort', abort, { once: true })
    promise.then(resolve, reject).finally(() => signal.removeEventListener('abort', abort))
  })
}
