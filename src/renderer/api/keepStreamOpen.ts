// Keeps an RPC stream open, reopening it with backoff after a disconnect or an error.
import { AppError, type AppErrorData } from '#shared/errors.ts'
import type { LiveValue } from './liveValue.ts'
import type { TransportStatus } from './transportStatus.ts'
import { pause } from '#shared/util/pause.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'

export interface FollowOptions<T> {
  readonly open: (signal: AbortSignal) => AsyncIterable<T>
  /** If this callback returns a promise, the next item is delivered only after the promise resolves. */
  readonly onItem: (item: T) => void | Promise<void>
  /**
   * Called with each stream error, and with null once the stream recovers. It is not called for disconnects,
   * which the transport status reports.
   */
  readonly onError?: (error: AppErrorData | null) => void
  readonly transportStatus: LiveValue<TransportStatus>
}

const INITIAL_RETRY_DELAY_MS = 500
const MAX_RETRY_DELAY_MS = 15_000
/** Reopening a stream reloads its state, so a brief switch to another window does not close it. */
const HIDDEN_CLOSE_DELAY_MS = 20_000

/** Subscribes to the stream and returns an unsubscribe function. */
export function keepStreamOpen<T>({ open, onItem, onError, transportStatus }: FollowOptions<T>): () => void {
  const stop = new AbortController()
  void keepOpen()
  return () => stop.abort()

  async function keepOpen(): Promise<void> {
    let waitMs = INITIAL_RETRY_DELAY_MS
    while (!stop.signal.aborted) {
      await waitForTransport(transportStatus, stop.signal)
      if (stop.signal.aborted) return
      try {
        let failedBefore = waitMs > INITIAL_RETRY_DELAY_MS
        for await (const item of open(stop.signal)) {
          if (stop.signal.aborted) return
          if (failedBefore) onError?.(null)
          failedBefore = false
          waitMs = INITIAL_RETRY_DELAY_MS
          const done = onItem(item)
          if (done !== undefined) await done
        }
      } catch (error) {
        if (stop.signal.aborted) return
        const data = errorData(error)
        if (data.code !== 'rpc.disconnected') onError?.(data)
      }
      await pause(waitMs, stop.signal)
      waitMs = Math.min(waitMs * 2, MAX_RETRY_DELAY_MS)
    }
  }
}

/**
 * Like `keepStreamOpen`, but closes the stream while the window or tab is hidden. Use it for streams that make
 * the backend poll a cluster. The stream must start with the full state.
 */
export function keepStreamOpenWhileVisible<T>(options: FollowOptions<T>): () => void {
  let stop: (() => void) | null = keepStreamOpen(options)
  let timer: ReturnType<typeof setTimeout> | undefined
  const close = (): void => {
    stop?.()
    stop = null
  }
  const update = (): void => {
    clearTimeout(timer)
    if (document.visibilityState === 'hidden') timer = setTimeout(close, HIDDEN_CLOSE_DELAY_MS)
    else stop ??= keepStreamOpen(options)
  }
  update()
  document.addEventListener('visibilitychange', update)
  return () => {
    document.removeEventListener('visibilitychange', update)
    clearTimeout(timer)
    close()
  }
}

export function errorData(error: unknown): AppErrorData {
  if (error instanceof AppError) return error.toData()
  return new AppError('internal', errorMessage(error)).toData()
}

/** Resolves when the transport is open or the signal aborts. */
export async function waitForTransport(
  transportStatus: LiveValue<TransportStatus>,
  signal: AbortSignal,
): Promise<void> {
  if (transportStatus.get().state === 'open') return
  const { promise, resolve } = Promise.withResolvers<void>()
  const unsubscribe = transportStatus.subscribe(() => {
    if (transportStatus.get().state === 'open') resolve()
  })
  signal.addEventListener('abort', () => resolve(), { once: true })
  await promise
  unsubscribe()
}
