// Keeps a transport to the backend open for the lifetime of the page, and reports its status.
import { AppError } from '../../shared/errors.ts'
import { openChannel, type Channel } from '../../shared/rpc/client.ts'
import { abortable } from '../../shared/rpc/flowControl.ts'
import { liveValue, type LiveValue } from './liveValue.ts'
import type { WireOpener } from './wire.ts'
import type { WireStatus } from './wireStatus.ts'

const firstWaitMs = 250
const longestWaitMs = 10_000

export interface KeptWire {
  readonly status: LiveValue<WireStatus>
  /** Waits for an open channel. Rejects with `rpc.forbidden` if access is denied. */
  channel(signal: AbortSignal): Promise<Channel>
  /** The open channel, or null while disconnected. */
  present(): Channel | null
  /** Skips the current retry delay. */
  retryNow(): void
  close(): void
}

/** Connects immediately, and reconnects with exponential backoff from 0.25 s to 10 s. */
export function keepWire(open: WireOpener): KeptWire {
  const status = liveValue<WireStatus>({ state: 'connecting' })
  const stop = new AbortController()
  let channel: Channel | null = null
  let hurry = (): void => {}

  const lose = (waitMs: number): void => {
    channel = null
    status.set({ state: 'lost', nextTryAt: new Date(Date.now() + waitMs).toISOString() })
  }

  const keep = async (): Promise<void> => {
    let waitMs = firstWaitMs
    while (!stop.signal.aborted) {
      try {
        const wire = await open(stop.signal)
        waitMs = firstWaitMs
        // Registered before the channel's listener, so that the status is already updated when pending calls fail.
        const broken = new Promise<void>((resolve) => wire.onClose(() => resolve(lose(waitMs))))
        stop.signal.addEventListener('abort', () => wire.close(), { once: true })
        channel = openChannel(wire)
        status.set({ state: 'open' })
        await broken
      } catch (error) {
        if (error instanceof AppError && error.code === 'rpc.forbidden') {
          status.set({ state: 'refused', error: error.toData() })
          return
        }
        // The state remains `connecting` until the first connection succeeds.
        if (status.get().state === 'lost') lose(waitMs)
      }
      await new Promise<void>((resolve) => {
        const timer = setTimeout(resolve, waitMs)
        hurry = () => {
          clearTimeout(timer)
          resolve()
        }
      })
      waitMs = Math.min(waitMs * 2, longestWaitMs)
    }
  }
  void keep()

  return {
    status,
    present: () => channel,
    async channel(signal) {
      for (;;) {
        if (channel !== null) return channel
        const now = status.get()
        if (now.state === 'refused') throw AppError.fromData(now.error)
        await changed(status, signal)
      }
    },
    retryNow: () => hurry(),
    close() {
      stop.abort()
      hurry()
    },
  }
}

async function changed(value: LiveValue<unknown>, signal: AbortSignal): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>()
  const leave = value.subscribe(() => resolve())
  try {
    await abortable(promise, signal)
  } finally {
    leave()
  }
}
