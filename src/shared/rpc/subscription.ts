// The client side of an open stream. This is not a generator, because `return()` on a generator that is waiting
// for an item would block, and the stream would never be canceled.
import { AppError } from '../errors.ts'
import type { ServerFrame } from './frames.ts'

/** Handles the frames for one request ID. `fail` is called if the transport closes. */
export interface Receiver {
  receive(frame: ServerFrame): void
  fail(error: AppError): void
}

export interface SubscriptionLine {
  /** Opens the stream on the server. Called on the first `next()`. */
  start(receiver: Receiver): void
  /** Grants one more credit after an item is consumed. */
  grant(): void
  /** Stops receiving this stream's frames. */
  forget(): void
  /** Cancels the stream on the server. */
  cancel(): void
  malformed(): void
  readonly signal: AbortSignal | undefined
}

interface Pull {
  readonly resolve: (result: IteratorResult<unknown>) => void
  readonly reject: (error: AppError) => void
}

/** Buffered items are delivered before a failure, but are dropped on abort. */
export function openSubscription(line: SubscriptionLine): AsyncIterator<unknown> {
  const items: unknown[] = []
  const pulls: Pull[] = []
  let started = false
  let end: { error: AppError | null } | null = null

  const finish = (error: AppError | null): void => {
    if (end !== null) return
    end = { error }
    line.forget()
    line.signal?.removeEventListener('abort', abort)
    settle()
  }
  const stop = (error: AppError | null): void => {
    if (end === null && started) line.cancel()
    items.length = 0
    finish(error)
  }
  const abort = (): void => stop(new AppError('cancelled', 'The request was canceled.'))

  /** Resolves pending `next()` calls. A failure is reported once, and then the iterator is done. */
  const settle = (): void => {
    while (pulls.length > 0 && (items.length > 0 || end !== null)) {
      const pull = pulls.shift()
      if (items.length > 0) {
        if (end === null) line.grant()
        pull?.resolve({ done: false, value: items.shift() })
        continue
      }
      const failure = end?.error ?? null
      end = { error: null }
      if (failure === null) pull?.resolve({ done: true, value: undefined })
      else pull?.reject(failure)
    }
  }

  const receive = (frame: ServerFrame): void => {
    if (frame.kind === 'item') {
      items.push(frame.value)
      settle()
    } else if (frame.kind === 'end') finish(null)
    else if (frame.kind === 'error') finish(AppError.fromData(frame.error))
    else line.malformed()
  }

  const start = (): void => {
    if (line.signal?.aborted === true) return abort()
    started = true
    line.signal?.addEventListener('abort', abort, { once: true })
    line.start({ receive, fail: finish })
  }

  return {
    next: () =>
      new Promise((resolve, reject) => {
        pulls.push({ resolve, reject })
        if (!started && end === null) start()
        settle()
      }),
    return: () => {
      stop(null)
      return Promise.resolve({ done: true, value: undefined })
    },
  }
}
