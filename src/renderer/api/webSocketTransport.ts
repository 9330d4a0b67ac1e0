// The WebSocket transport to the browser host. The token is sent as a subprotocol, because URLs end up in
// logs.
import { AppError } from '#shared/errors.ts'
import { TransportListeners, type RpcTransport } from '#shared/rpc/transport.ts'

/**
 * Connects to the origin of `page`. Rejects with `rpc.forbidden` for an invalid token, or `rpc.disconnected`
 * if the browser host does not respond.
 */
export function openWebSocketTransport(
  token: string,
  signal: AbortSignal,
  page: string = location.href,
): Promise<RpcTransport> {
  return new Promise((resolve, reject) => {
    const address = new URL('/wire', page)
    address.protocol = address.protocol === 'https:' ? 'wss:' : 'ws:'
    const socket = new WebSocket(address, ['swarmdeck', `swarmdeck.token.${token}`])
    const listeners = new TransportListeners()
    const onAbort = (): void => socket.close()
    signal.addEventListener('abort', onAbort, { once: true })

    socket.addEventListener('open', () => {
      resolve({
        // A closing socket silently discards frames. That is fine, because `send` does not guarantee delivery.
        send: (frame) => socket.send(frame),
        onMessage: (listener) => listeners.onMessage(listener),
        onClose: (listener) => listeners.onClose(listener),
        close: (reason = 'closed by the page') => {
          socket.close(1000, reason)
          listeners.emitClose(reason)
        },
      })
    })
    socket.addEventListener('message', (event: MessageEvent<unknown>) => {
      if (typeof event.data === 'string') listeners.emitMessage(event.data)
    })
    socket.addEventListener('close', (event) => {
      signal.removeEventListener('abort', onAbort)
      listeners.emitClose(event.reason === '' ? 'Swarmdeck is not responding' : event.reason)
      // If the socket had already opened, the promise is resolved and this rejection is ignored.
      void diagnoseFailure(token, page).then(reject)
    })
  })
}

/**
 * Finds out why the WebSocket connection failed. Browsers do not expose the HTTP status of the handshake, so
 * this function sends a REST request with the same token.
 */
async function diagnoseFailure(token: string, page: string): Promise<AppError> {
  try {
    const response = await fetch(new URL('/api/connections', page), {
      headers: { authorization: `Bearer ${token}` },
    })
    if (response.status === 401 || response.status === 403) {
      return new AppError('rpc.forbidden', 'Swarmdeck does not recognize this page’s access token.')
    }
  } catch {
    // Treat an unreachable browser host as a lost connection.
  }
  return new AppError('rpc.disconnected', 'Swarmdeck is not responding.')
}
