// The client side of an open stream, written as a plain iterator. An async generator would not work: its
// `return()` waits for the next item, so an idle stream could never be canceled.
import { AppError } from '../errors.ts'
import type { ServerFrame } from './frames.ts'

/** Handles the frames for one request ID. `fail` is called if the transport closes. */
export interface Receiver {
  receive(frame: ServerFrame): void
  fail(error: AppError): void
}

export interface SubscriptionChannel {
  /** Opens the stream on the server. Called on the first `next()`. */
  start(receiver: Receiver): void
  /** Lets the server send one more item (a flow control credit). Called after an item is consumed. */
  grant(): void
  /** Stops receiving this stream's frames. */
  unregister(): void
  /** Cancels the stream on the server. */
  cancel(): void
  onMalformed(): void
  readonly signal: AbortSignal | undefined
}

interface Pull {
  readonly resolve: (result: IteratorResult<unknown>) => void
  readonly reject: (error: AppError) => void
}

/** If the stream fails, the reader gets the buffered items before the error. Aborting discards those items. */
export function openSubscription(channel: SubscriptionChannel): AsyncIterator<unknown> {
  const items: unknown[] = []
  const pulls: Pull[] = []
  let started = false
  let end: { error: AppError | null } | null = null

  const finish = (error: AppError | null): void => {
    if (end !== null) return
    end = { error }
    channel.unregister()
    channel.signal?.removeEventListener('abort', abort)
    resolvePulls()
  }
  const stop = (error: AppError | null): void => {
    if (end === null && started) channel.cancel()
    items.length = 0
    finish(error)
  }
  const abort = (): void => stop(new AppError('cancelled', 'The request was canceled.'))

  /** Resolves pending `next()` calls. If the stream failed, one call is rejected and later calls return `done`. */
  const resolvePulls = (): void => {
    while (pulls.length > 0 && (items.length > 0 || end !== null)) {
      const pull = pulls.shift()
      if (items.length > 0) {
        if (end === null) channel.grant()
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
      resolvePulls()
    } else if (frame.kind === 'end') finish(null)
    else if (frame.kind === 'error') finish(AppError.fromData(frame.error))
    else channel.onMalformed()
  }

  const start = (): void => {
    if (channel.signal?.aborted === true) return abort()
    started = true
    channel.signal?.addEventListener('abort', abort, { once: true })
    channel.start({ receive, fail: finish })
  }

  return {
    next: () =>
      new Promise((resolve, reject) => {
        pulls.push({ resolve, reject })
        if (!started && end === null) start()
        resolvePulls()
      }),
    return: () => {
      stop(null)
      return Promise.resolve({ done: true, value: undefined })
    },
  }
}
