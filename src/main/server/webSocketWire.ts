// The server side of the transport: one WebSocket per page. The token is sent as a subprotocol, not in the URL.
import type { IncomingMessage } from 'node:http'
import type { Duplex } from 'node:stream'
import { WebSocketServer } from 'ws'
import { maxClientFrameLength } from '../../shared/rpc/frames.ts'
import type { Wire } from '../../shared/rpc/wire.ts'
import { wireOf } from '../core/platform/socketWire.ts'

const protocol = 'swarmdeck'
const tokenPrefix = 'swarmdeck.token.'

export interface WebSocketWires {
  /** The caller must have checked Host and Origin. Responds with 401 if the token is invalid. */
  upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void
  /** Terminates all connections. */
  close(): void
}

/**
 * @param authenticate returns null for an invalid token; its `disconnect` argument closes the connection
 * @param onConnect called for each new connection, with the session from `authenticate`
 */
export function acceptWebSocketWires<Visit extends { readonly leave: () => void }>(
  enter: (token: string, request: IncomingMessage, end: () => void) => Visit | null,
  onWire: (wire: Wire, visit: Visit) => void,
): WebSocketWires {
  const server = new WebSocketServer({
    noServer: true,
    maxPayload: maxClientFrameLength,
    // Never echo the token: only the plain name is ever chosen.
    handleProtocols: (offered) => (offered.has(protocol) ? protocol : false),
  })
  return {
    upgrade(request, socket, head) {
      const given = offeredToken(request.headers['sec-websocket-protocol'])
      const visit = given === null ? null : enter(given, request, () => socket.destroy())
      if (visit === null) return refuseUpgrade(socket, '401 Unauthorized')
      socket.once('close', visit.leave)
      server.handleUpgrade(request, socket, head, (webSocket) => onWire(wireOf(webSocket), visit))
    },
    close() {
      for (const webSocket of server.clients) webSocket.terminate()
      server.close()
    },
  }
}

export function refuseUpgrade(socket: Duplex, status: string): void {
  socket.on('error', () => {})
  socket.end(`HTTP/1.1 ${status}\r\nConnection: close\r\nContent-Length: 0\r\n\r\n`)
}

function offeredToken(header: string | undefined): string | null {
  const offered = (header ?? '').split(',').map((each) => each.trim())
  return offered.find((each) => each.startsWith(tokenPrefix))?.slice(tokenPrefix.length) ?? null
}
