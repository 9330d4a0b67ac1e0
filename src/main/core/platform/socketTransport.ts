// Adapts an open WebSocket to an RPC transport. Terminates the socket if it stops responding to pings.
import type { WebSocket } from 'ws'
import { TransportListeners, type RpcTransport } from '#shared/rpc/transport.ts'

export function createSocketTransport(socket: WebSocket, pingIntervalMs = 30_000): RpcTransport {
  const listeners = new TransportListeners()
  let alive = true
  const ping = setInterval(() => {
    if (!alive) return socket.terminate()
    alive = false
    socket.ping()
  }, pingIntervalMs)
  ping.unref()

  socket.on('pong', () => (alive = true))
  socket.on('message', (data, isBinary) => {
    if (isBinary) return socket.close(1003, 'text only')
    // With the default binaryType, a text message is always a single Buffer.
    if (Buffer.isBuffer(data)) listeners.emitMessage(data.toString('utf8'))
  })
  // ws emits 'error' for an oversized or malformed message. The 'close' handler below then cleans up.
  socket.on('error', () => socket.terminate())
  socket.on('close', (_code, reason) => {
    clearInterval(ping)
    listeners.emitClose(reason.length === 0 ? 'the page is gone' : reason.toString('utf8'))
  })
  return {
    send: (frame) => {
      if (socket.readyState === socket.OPEN) socket.send(frame)
    },
    onMessage: (listener) => listeners.onMessage(listener),
    onClose: (listener) => listeners.onClose(listener),
    close: (reason = 'closed') => {
      socket.close(1000, reason)
      listeners.emitClose(reason)
    },
  }
}
