// The renderer's typed RPC client. If the connection drops, pending requests fail with `rpc.disconnected`.
// Later requests are sent after the client reconnects.
import { contract, type Client } from '#shared/contract/index.ts'
import type { Method, Stream } from '#shared/contract/defineMethod.ts'
import { desktopContract } from '#shared/contract/desktop.ts'
import { AppError } from '#shared/errors.ts'
import { buildTypedClient } from '#shared/rpc/dispatch.ts'
import type { DesktopClient } from './desktop.ts'
import { createReconnectingTransport, type ReconnectingTransport } from './reconnectingTransport.ts'
import type { LiveValue } from './liveValue.ts'
import { chooseTransport, type TransportOpener } from './transport.ts'
import type { TransportStatus } from './transportStatus.ts'

export type TransportState = 'connecting' | 'open' | 'reconnecting' | 'refused'

export interface ConnectedApi {
  readonly client: Client
  /** Methods that are available only in the desktop app. */
  readonly desktop: DesktopClient
  /** The connection status, including the next retry time or the reason for a rejection. */
  readonly transportStatus: LiveValue<TransportStatus>
  readonly state: TransportState
  /** Fires on each state change and each scheduled retry. Returns an unsubscribe function. */
  onState(listener: () => void): () => void
  retryNow(): void
  close(): void
}

const stateOf = { connecting: 'connecting', open: 'open', lost: 'reconnecting', refused: 'refused' } as const

/**
 * Connects to the backend, over IPC in the desktop app and over a WebSocket in a browser.
 *
 * All calls wait for the first connection. After a disconnect, queries and streams wait for the reconnect,
 * but commands fail immediately: a change applied a minute after the click would surprise the user.
 */
export function connectApi(open: TransportOpener = chooseTransport(window)): ConnectedApi {
  const connection = createReconnectingTransport(open)
  const { status } = connection
  const retryNow = (): void => connection.retryNow()
  window.addEventListener('online', retryNow)
  const transport: Parameters<typeof buildTypedClient>[1] = {
    call: (name, method, input, signal) => call(connection, name, method, input, signal),
    listen: (name, method, input, signal) => listen(connection, name, method, input, signal),
  }
  return {
    client: buildTypedClient(contract, transport),
    desktop: buildTypedClient(desktopContract, transport).desktop,
    transportStatus: status,
    get state() {
      return stateOf[status.get().state]
    },
    onState: (listener) => status.subscribe(listener),
    retryNow,
    close() {
      window.removeEventListener('online', retryNow)
      connection.close()
    },
  }
}

async function call(
  connection: ReconnectingTransport,
  name: string,
  method: Method,
  input: unknown,
  signal: AbortSignal = new AbortController().signal,
): Promise<unknown> {
  if (method.kind === 'command' && connection.status.get().state === 'lost') {
    throw new AppError('rpc.disconnected', 'The connection to Swarmdeck was lost. Nothing was changed.')
  }
  const channel = connection.current() ?? (await connection.channel(signal))
  return channel.call(name, input, signal)
}

function listen(
  connection: ReconnectingTransport,
  name: string,
  method: Stream,
  input: unknown,
  signal?: AbortSignal,
): AsyncIterable<unknown> {
  return {
    [Symbol.asyncIterator]() {
      const stop = new AbortController()
      const combinedSignal = signal === undefined ? stop.signal : AbortSignal.any([signal, stop.signal])
      const open = async (): Promise<AsyncIterator<unknown>> => {
        const channel = connection.current() ?? (await connection.channel(combinedSignal))
        return channel.listen(name, method, input, combinedSignal)[Symbol.asyncIterator]()
      }
      let inner: Promise<AsyncIterator<unknown>> | null = null
      return {
        async next() {
          try {
            inner ??= open()
            return await (await inner).next()
          } catch (error) {
            if (stop.signal.aborted) return { done: true, value: undefined }
            throw error
          }
        },
        return() {
          stop.abort()
          return Promise.resolve({ done: true, value: undefined })
        },
      }
    },
  }
}
