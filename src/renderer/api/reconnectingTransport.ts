// Keeps a transport to the backend open for the lifetime of the page, and reports its status.
import { AppError } from '#shared/errors.ts'
import { openChannel, type Channel } from '#shared/rpc/client.ts'
import { abortable } from '#shared/rpc/flowControl.ts'
import { liveValue, type LiveValue } from './liveValue.ts'
import type { TransportOpener } from './transport.ts'
import type { TransportStatus } from './transportStatus.ts'

const INITIAL_RETRY_DELAY_MS = 250
const MAX_RETRY_DELAY_MS = 10_000

export interface ReconnectingTransport {
  readonly status: LiveValue<TransportStatus>
  /** Waits for an open channel. Rejects with `rpc.forbidden` if access is denied. */
  channel(signal: AbortSignal): Promise<Channel>
  /** The open channel, or null while disconnected. */
  current(): Channel | null
  /** Skips the current retry delay. */
  retryNow(): void
  close(): void
}

/** Connects immediately, and reconnects with exponential backoff from 0.25 s to 10 s. */
export function createReconnectingTransport(open: TransportOpener): ReconnectingTransport {
  const status = liveValue<TransportStatus>({ state: 'connecting' })
  const stop = new AbortController()
  let channel: Channel | null = null
  let skipDelay = (): void => {}

  const markLost = (waitMs: number): void => {
    channel = null
    status.set({ state: 'lost', nextTryAt: new Date(Date.now() + waitMs).toISOString() })
  }

  const connectLoop = async (): Promise<void> => {
    let waitMs = INITIAL_RETRY_DELAY_MS
    while (!stop.signal.aborted) {
      try {
        const transport = await open(stop.signal)
        waitMs = INITIAL_RETRY_DELAY_MS
        // Register this listener before the RPC channel registers its own, so that the status is updated before
        // pending calls fail.
        const closed = new Promise<void>((resolve) => transport.onClose(() => resolve(markLost(waitMs))))
        stop.signal.addEventListener('abort', () => transport.close(), { once: true })
        channel = openChannel(transport)
        status.set({ state: 'open' })
        await closed
      } catch (error) {
        if (error instanceof AppError && error.code === 'rpc.forbidden') {
          status.set({ state: 'refused', error: error.toData() })
          return
        }
        // The state remains `connecting` until the first connection succeeds.
        if (status.get().state === 'lost') markLost(waitMs)
      }
      await new Promise<void>((resolve) => {
        const timer = setTimeout(resolve, waitMs)
        skipDelay = () => {
          clearTimeout(timer)
          resolve()
        }
      })
      waitMs = Math.min(waitMs * 2, MAX_RETRY_DELAY_MS)
    }
  }
  void connectLoop()

  return {
    status,
    current: () => channel,
    async channel(signal) {
      for (;;) {
        if (channel !== null) return channel
        const currentStatus = status.get()
        if (currentStatus.state === 'refused') throw AppError.fromData(currentStatus.error)
        await waitForChange(status, signal)
      }
    },
    retryNow: () => skipDelay(),
    close() {
      stop.abort()
      skipDelay()
    },
  }
}

async function waitForChange(value: LiveValue<unknown>, signal: AbortSignal): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>()
  const unsubscribe = value.subscribe(() => resolve())
  try {
    await abortable(promise, signal)
  } finally {
    unsubscribe()
  }
}
